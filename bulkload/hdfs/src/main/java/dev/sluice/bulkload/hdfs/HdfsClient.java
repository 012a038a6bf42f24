package dev.sluice.bulkload.hdfs;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.security.PrivilegedExceptionAction;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CommonConfigurationKeys;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.security.SecurityUtil;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.UserGroupInformation.AuthenticationMethod;

/**
 * An HDFS client that acts as the configured user. Renews the Kerberos ticket if it logged in from a keytab.
 *
 * <p>Hadoop binds only the name node connection to the user who created it. Everything else, such as the key server of an encryption zone,
 * is contacted as the calling thread's user, so every use of the file system and of its streams goes through {@link #call} or {@link #run}.
 */
final class HdfsClient implements AutoCloseable {
    private final DistributedFileSystem files;
    private final UserGroupInformation user;

    private HdfsClient(FileSystem files, UserGroupInformation user) {
        this.files = (DistributedFileSystem) files;
        this.user = user;
    }

    /** An operation with a result. */
    interface Call<T> {
        T on(DistributedFileSystem files) throws IOException;
    }

    /** An operation without a result. */
    interface Action {
        void on(DistributedFileSystem files) throws IOException;
    }

    static HdfsClient open(HdfsSettings settings, Configuration configuration)
            throws IOException, InterruptedException {
        allowAuthentication(configuration);
        UserGroupInformation user = logIn(settings, configuration);
        // Clients with the same context share their key server client, which remembers the first user's authentication.
        configuration.set("dfs.client.context", "sluice-" + user.getUserName());
        PrivilegedExceptionAction<FileSystem> open = () -> FileSystem.newInstance(settings.nameNode(), configuration);
        return new HdfsClient(user.doAs(open), user);
    }

    private static UserGroupInformation logIn(HdfsSettings settings, Configuration configuration) throws IOException {
        if (settings.keytabLogin().isPresent()) {
            HdfsSettings.KeytabLogin keytab = settings.keytabLogin().get();
            // Replaces a _HOST placeholder in the principal with the local host name.
            String principal = SecurityUtil.getServerPrincipal(keytab.principal(), "0.0.0.0");
            return UserGroupInformation.loginUserFromKeytabAndReturnUGI(
                    principal, keytab.keytab().toString());
        }
        return settings.user().isPresent()
                ? UserGroupInformation.getBestUGI(
                        configuration.get(CommonConfigurationKeys.KERBEROS_TICKET_CACHE_PATH),
                        settings.user().get())
                : UserGroupInformation.getCurrentUser();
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

    /** Runs an operation as the store's user, after renewing the ticket if it is about to expire. */
    <T> T call(Call<T> call) throws IOException {
        // Hadoop would send the request without waiting for the reply, so the request that undoes it could overtake it.
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted");
        }
        if (user.isFromKeytab()) {
            user.checkTGTAndReloginFromKeytab();
        }
        return asUser(call);
    }

    void run(Action action) throws IOException {
        var _ = call(withResult(action));
    }

    /** Releases a resource as the store's user, even if the ticket cannot be renewed. */
    void release(Closeable resource) throws IOException {
        var _ = asUser(withResult(any -> resource.close()));
    }

    private static Call<Action> withResult(Action action) {
        return files -> {
            action.on(files);
            return action;
        };
    }

    private <T> T asUser(Call<T> call) throws IOException {
        PrivilegedExceptionAction<T> action = () -> call.on(files);
        // Hadoop often clears the thread's interrupt when it throws.
        boolean isInterrupted = Thread.currentThread().isInterrupted();
        try {
            return user.doAs(action);
        } catch (InterruptedException e) {
            isInterrupted = true;
            throw new IOException("interrupted", e);
        } catch (IOException e) {
            isInterrupted |= reportsInterrupt(e);
            throw e;
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** The type alone does not tell, because Hadoop also uses it for timeouts. */
    private static boolean reportsInterrupt(IOException e) {
        return e instanceof InterruptedIOException
                && (e.getCause() instanceof InterruptedException
                        || String.valueOf(e.getMessage()).startsWith("Interrupted"));
    }

    @Override
    public void close() throws IOException {
        release(files);
    }
}
