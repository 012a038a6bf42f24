package dev.sluice.meta.image.coordination;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.Backoff;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.image.ImageStore.Incoming;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.state.MetaImages;
import dev.sluice.wire.internal.MetaImageReply;
import dev.sluice.wire.internal.MetaImageRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Downloads the newest image from its writer, or from any other member that has it, retrying indefinitely. */
public final class ImageFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(ImageFetcher.class);
    private static final int PART_BYTES = 1 << 20;
    private static final int ANSWER_MS = 10_000;

    private static final long PAUSE_MS_MAX = 60_000;

    private final EventLoop loop;
    private final MetaLeader leader;
    private final RpcClient rpc;
    private final Supplier<? extends Collection<HostPort>> others;
    private final ImageStore images;
    private final Executor disk;
    private final Backoff backoff;
    private boolean planned;
    private long pauseMs;

    /**
     * Creates the fetcher. {@code others} are the other members of the group.
     * @param disk runs blocking disk I/O
     * @param firstPauseMs the delay before a fetch, since only the last image named in the journal matters during the startup replay
     */
    public ImageFetcher(
            EventLoop loop,
            MetaLeader leader,
            RpcClient rpc,
            Supplier<? extends Collection<HostPort>> others,
            ImageStore images,
            Executor disk,
            long firstPauseMs) {
        this.loop = loop;
        this.leader = leader;
        this.rpc = rpc;
        this.others = others;
        this.images = images;
        this.disk = disk;
        this.backoff = new Backoff(firstPauseMs, PAUSE_MS_MAX);
        this.pauseMs = firstPauseMs;
    }

    /** Schedules a fetch of the newest image. {@code then} runs on the event loop once the image is stored locally. */
    void fetchLater(Runnable then) {
        if (planned) {
            return;
        }
        planned = true;
        loop.schedule(pauseMs, () -> {
            MetaImages.Image wanted = leader.state().images().findImage().orElse(null);
            if (wanted == null || hasLocalImage(wanted)) {
                planned = false;
                then.run();
                return;
            }
            Set<HostPort> sources = new LinkedHashSet<>(List.of(wanted.member()));
            sources.addAll(others.get());
            new Run(wanted, new ArrayDeque<>(sources), then).tryNextSource("");
        });
    }

    private boolean hasLocalImage(MetaImages.Image wanted) {
        return images.newest()
                .filter(newest -> newest.index() >= wanted.index())
                .isPresent();
    }

    /** One fetch attempt, which tries each source in turn for the whole image. */
    private final class Run {
        private final MetaImages.Image wanted;
        private final Deque<HostPort> sources;
        private final Runnable then;
        private @Nullable Incoming copy;

        Run(MetaImages.Image wanted, Deque<HostPort> sources, Runnable then) {
            this.wanted = wanted;
            this.sources = sources;
            this.then = then;
        }

        /** Called on or off the event loop, but never concurrently. */
        void tryNextSource(String lastFailure) {
            HostPort source = sources.poll();
            if (source == null) {
                loop.execute(() -> ended(lastFailure));
                return;
            }
            disk.execute(() -> {
                try {
                    copy = images.receive(wanted.index());
                    requestChunk(source, copy);
                } catch (IOException e) {
                    failed(source, e);
                }
            });
        }

        private void requestChunk(HostPort source, Incoming into) {
            MetaImageRequest part = new MetaImageRequest(wanted.index(), into.bytes(), PART_BYTES);
            var _ = rpc.call(source, InternalRpcs.META_IMAGE, RequestHeader.toServer(ANSWER_MS), part)
                    .whenComplete((reply, failure) -> disk.execute(() -> {
                        try {
                            if (failure != null) {
                                throw new IOException(failure.getMessage(), failure);
                            }
                            onChunk(source, into, reply);
                        } catch (IOException e) {
                            failed(source, e);
                        }
                    }));
        }

        private void onChunk(HostPort source, Incoming into, MetaImageReply reply) throws IOException {
            ErrorCode code = Wire.error(reply.getErr());
            ByteBuffer content = reply.bufferForContent();
            if (code != ErrorCode.ERR_OK || content == null || !content.hasRemaining()) {
                throw new IOException("the source returned no data for the image at index " + wanted.index()
                        + ", offset " + into.bytes() + " (" + code + ")");
            }
            if (into.bytes() + content.remaining() > wanted.bytes()) {
                throw new IOException(
                        "the source sent more than the expected " + wanted.bytes() + " bytes of the image");
            }
            into.append(content);
            if (into.bytes() < wanted.bytes()) {
                requestChunk(source, into);
                return;
            }
            into.finish(wanted.index(), wanted.digest());
            into.close();
            LOG.info("Fetched the meta image at index {} from {}", wanted.index(), source);
            loop.execute(() -> ended(""));
        }

        private void failed(HostPort source, IOException failure) {
            LOG.warn("Could not fetch the meta image at index {} from {}", wanted.index(), source, failure);
            try {
                Incoming unfinished = copy;
                if (unfinished != null) {
                    unfinished.close();
                }
            } catch (IOException e) {
                LOG.warn("Could not delete the partial meta image; it remains until the next start", e);
            }
            tryNextSource(String.valueOf(failure.getMessage()));
        }

        /** Always checks again, since a newer image may exist by now. */
        private void ended(String failure) {
            planned = false;
            pauseMs = failure.isEmpty() ? backoff.firstMs() : backoff.nextMs(pauseMs);
            fetchLater(then);
        }
    }
}
