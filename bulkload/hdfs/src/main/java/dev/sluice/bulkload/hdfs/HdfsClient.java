package dev.sluice.bulkload.hdfs;

import java.io.IOException;
import java.security.PrivilegedExceptionAction;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.security.SecurityUtil;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.UserGroupInformation.AuthenticationMethod;
import org.jspecify.annotations.Nullable;

/** An HDFS client that acts as the configured user. Renews the Kerberos ticket if it logged in from a keytab. */
final class HdfsClient implements AutoCloseable {
    private final DistributedFileSystem files;
    private final @Nullable UserGroupInformation login;

    private HdfsClient(FileSystem files, @Nullable UserGroupInformation login) {
        this.files = (DistributedFileSystem) files;
        this.login = login;
    }

    static HdfsClient open(HdfsSettings settings, Configuration configuration)
            throws IOException, InterruptedException {
        allowAuthentication(configuration);
        if (settings.keytabLogin().isPresent()) {
            HdfsSettings.KeytabLogin keytab = settings.keytabLogin().get();
            // Replaces a _HOST placeholder in the principal with the local host name.
            String principal = SecurityUtil.getServerPrincipal(keytab.principal(), "0.0.0.0");
            UserGroupInformation login = UserGroupInformation.loginUserFromKeytabAndReturnUGI(
                    principal, keytab.keytab().toString());
            PrivilegedExceptionAction<FileSystem> open =
                    () -> FileSystem.newInstance(settings.nameNode(), configuration);
            return new HdfsClient(login.doAs(open), login);
        }
        FileSystem files = settings.user().isPresent()
                ? FileSystem.newInstance(
                        settings.nameNode(), configuration, settings.user().get())
                : FileSystem.newInstance(settings.nameNode(), configuration);
        return new HdfsClient(files, null);
    }

    /**
     * Hadoop's authentication method is process-wide. Once any store enables Kerberos, stores on unsecured clusters must explicitly allow
     * the fallback to simple authentication.
     */
    private static synchronized void allowAuthentication(Configuration configuration) {
        if (SecurityUtil.getAuthenticationMethod(configuration) == AuthenticationMethod.SIMPLE) {
            configuration.setBoolean("ipc.client.fallback-to-simple-auth-allowed", true);
        } else {
            UserGroupInformation.setConfiguration(configuration);
        }
    }

    /** Returns the file system, renewing the ticket if needed. Call it for each operation, because tickets expire. */
    DistributedFileSystem files() throws IOException {
        if (login != null) {
            login.checkTGTAndReloginFromKeytab();
        }
        return files;
    }

    @Override
    public void close() throws IOException {
        files.close();
    }
}
