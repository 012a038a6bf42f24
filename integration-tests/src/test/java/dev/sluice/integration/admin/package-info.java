/** Tests of the admin RPCs and HTTP endpoints. Start with {@link dev.sluice.integration.admin.AdminConformanceTest}. */
@NullMarked
package dev.sluice.integration.admin;

import org.jspecify.annotations.NullMarked;
