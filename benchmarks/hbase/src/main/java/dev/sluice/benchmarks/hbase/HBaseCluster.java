package dev.sluice.benchmarks.hbase;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.HConstants;
import org.apache.hadoop.hbase.LocalHBaseCluster;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.master.HMaster;
import org.apache.hadoop.hbase.regionserver.HRegionServer;
import org.apache.hadoop.hbase.zookeeper.MiniZooKeeperCluster;
import org.apache.hadoop.hdfs.MiniDFSCluster;

/** ZooKeeper, HDFS with three data nodes, and HBase with three region servers, in this process and on loopback. They end with the process. */
record HBaseCluster(Configuration configuration, FileSystem files, Connection connection) {
    static final int SERVERS = 3;

    private static final long WAIT_SECONDS_MAX = 300;

    /** Starts with the defaults of HDFS and HBase, except for addresses, web pages and shares of the heap. */
    static HBaseCluster start(Path directory, boolean syncsOnClose) throws Exception {
        Configuration configuration = HBaseConfiguration.create();
        System.setProperty("test.build.data", directory.resolve("dfs").toString());
        configuration.set(
                MiniDFSCluster.HDFS_MINIDFS_BASEDIR, directory.resolve("dfs").toString());
        configuration.set("hadoop.tmp.dir", directory.resolve("hadoop").toString());
        configuration.setInt("dfs.replication", SERVERS);
        configuration.setBoolean("dfs.datanode.synconclose", syncsOnClose);
        MiniDFSCluster hdfs =
                new MiniDFSCluster.Builder(configuration).numDataNodes(SERVERS).build();
        hdfs.waitClusterUp();

        int port = new MiniZooKeeperCluster(configuration)
                .startup(Files.createDirectories(directory.resolve("zookeeper")).toFile());
        configuration.set(HConstants.ZOOKEEPER_QUORUM, "127.0.0.1");
        configuration.setInt(HConstants.ZOOKEEPER_CLIENT_PORT, port);

        configuration.set("fs.defaultFS", hdfs.getURI().toString());
        configuration.set(HConstants.HBASE_DIR, hdfs.getURI() + "/hbase");
        configuration.setBoolean(HConstants.CLUSTER_DISTRIBUTED, true);
        for (String server : List.of("hbase.master", "hbase.regionserver")) {
            configuration.set(server + ".ipc.address", "127.0.0.1");
            configuration.set(server + ".hostname", "localhost");
            configuration.setInt(server + ".port", 0);
            configuration.setInt(server + ".info.port", -1);
        }
        // With the defaults of 0.4 each, three region servers would claim 2.4 times the heap that they share.
        configuration.setFloat("hfile.block.cache.size", 0.1f);
        configuration.setFloat("hbase.regionserver.global.memstore.size", 0.1f);
        configuration.setInt("hbase.master.wait.on.regionservers.mintostart", SERVERS);
        LocalHBaseCluster hbase = new LocalHBaseCluster(configuration, 1, SERVERS, HMaster.class, HRegionServer.class);
        hbase.startup();
        await("the HBase master", () -> hbase.getMaster(0).isInitialized());
        return new HBaseCluster(configuration, hdfs.getFileSystem(), ConnectionFactory.createConnection(configuration));
    }

    void awaitReplicas(FileStatus file) throws Exception {
        await("the replicas of " + file.getPath(), () -> {
            for (BlockLocation block : files.getFileBlockLocations(file, 0, file.getLen())) {
                if (block.getNames().length < SERVERS) {
                    return false;
                }
            }
            return true;
        });
    }

    private static void await(String what, Callable<Boolean> isReady) throws Exception {
        long start = System.nanoTime();
        while (!isReady.call()) {
            if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX)) {
                throw new IOException("timed out after " + WAIT_SECONDS_MAX + " s waiting for " + what);
            }
            Thread.sleep(20);
        }
    }
}
