/**
 * Configuration options: declared with a type, default, range and description, read from an INI file, and optionally changed at run time.
 * Start with {@link dev.sluice.common.config.Option}, then {@link dev.sluice.common.config.Config}.
 *
 * <p>An unknown or invalid option fails startup with a message that names it. Values are literal; variables are not substituted.
 */
@NullMarked
package dev.sluice.common.config;

import org.jspecify.annotations.NullMarked;
