/** Build-time description of packages: third-party license texts and CycloneDX bills of materials. */
@NullMarked
package dev.sluice.packaging;

import org.jspecify.annotations.NullMarked;
