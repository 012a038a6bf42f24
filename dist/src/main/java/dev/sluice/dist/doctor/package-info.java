/** Host and cluster health checks for {@code sluice doctor}. Start with {@link dev.sluice.dist.doctor.DoctorCommand}. */
@NullMarked
package dev.sluice.dist.doctor;

import org.jspecify.annotations.NullMarked;
