/**
 * Protocol conformance tests. The resource tables have one line per documented case and run against a real cluster, using frames built
 * without the code under test. Start with {@link dev.sluice.integration.conformance.ConformanceTest}.
 */
@NullMarked
package dev.sluice.integration.conformance;

import org.jspecify.annotations.NullMarked;
