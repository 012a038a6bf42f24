package dev.sluice.integration.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/** A minimal Redis client that keeps the type of each reply. Text stands for bytes in ISO 8859-1. */
public final class RespClient implements AutoCloseable {
    private final Socket socket;
    private final InputStream in;

    /**
     * A reply.
     *
     * @param text the content, or the number of an aggregate or a nil
     */
    public record Value(char type, String text, List<Value> elements) {
        public List<String> texts() {
            return elements.stream().map(Value::text).toList();
        }

        @Override
        public String toString() {
            return elements.isEmpty() ? type + text : type + elements.toString();
        }
    }

    public RespClient(int port) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port));
    }

    public RespClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        in = new BufferedInputStream(socket.getInputStream());
    }

    void setTimeoutMs(int timeoutMs) throws IOException {
        socket.setSoTimeout(timeoutMs);
    }

    public Value call(String... words) throws IOException {
        send(List.of(List.of(words)));
        return read();
    }

    /** Returns the printed reply. */
    public String ask(String... words) throws IOException {
        return call(words).toString();
    }

    public List<Value> pipeline(List<List<String>> commands) throws IOException {
        send(commands);
        List<Value> replies = new ArrayList<>();
        while (replies.size() < commands.size()) {
            replies.add(read());
        }
        return replies;
    }

    void send(List<List<String>> commands) throws IOException {
        StringBuilder text = new StringBuilder();
        for (List<String> words : commands) {
            text.append('*').append(words.size()).append("\r\n");
            words.forEach(word -> text.append('$')
                    .append(word.length())
                    .append("\r\n")
                    .append(word)
                    .append("\r\n"));
        }
        sendRaw(text.toString());
    }

    public void sendRaw(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    public Value read() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the connection is closed");
            }
            line.append((char) next);
        }
        char type = line.charAt(0);
        String text = line.substring(1, line.length() - 1);
        List<Value> elements = new ArrayList<>();
        if ("$=".indexOf(type) >= 0 && !text.equals("-1")) {
            text = new String(in.readNBytes(Integer.parseInt(text)), ISO_8859_1);
            assertThat(in.readNBytes(2)).containsExactly('\r', '\n');
        } else if ("*~%".indexOf(type) >= 0) {
            for (int left = Integer.parseInt(text) * (type == '%' ? 2 : 1); left > 0; left--) {
                elements.add(read());
            }
        }
        return new Value(type, text, elements);
    }

    /** Runs a scan to its end. The command has the word {@code 0} in place of the cursor. */
    List<String> scan(String... command) throws IOException {
        String[] words = command.clone();
        int cursor = words[0].equals("SCAN") ? 1 : 2;
        List<String> found = new ArrayList<>();
        do {
            Value page = call(words);
            assertThat(page.elements()).as("%s", page).hasSize(2);
            words[cursor] = page.elements().get(0).text();
            found.addAll(page.elements().get(1).texts());
        } while (!words[cursor].equals("0"));
        return found;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
