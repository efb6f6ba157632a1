import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** Connectors between lines of a file and a topic, as Kafka's own connect-file, which Maven does not have. */
public class Lines {
    private static final ConfigDef CONFIG = new ConfigDef()
        .define("file", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "The file.")
        .define("topic", ConfigDef.Type.STRING, "", ConfigDef.Importance.HIGH, "Where a source writes.");

    /** The config "fault" makes this throw or hang. */
    private static List<Map<String, String>> tasksOf(Map<String, String> config) {
        if ("throw".equals(config.get("fault"))) throw new ConnectException("Failed to list the tables");
        while ("hang".equals(config.get("fault"))) LockSupport.park();
        return List.of(config);
    }

    public static class Source extends SourceConnector {
        private Map<String, String> config;

        @Override public void start(Map<String, String> given) { config = given; }
        @Override public Class<? extends Task> taskClass() { return Reader.class; }
        @Override public List<Map<String, String>> taskConfigs(int atMost) { return tasksOf(config); }
        @Override public void stop() { }
        @Override public ConfigDef config() { return CONFIG; }
        @Override public String version() { return "1"; }
    }

    public static class Sink extends SinkConnector {
        private Map<String, String> config;

        @Override public void start(Map<String, String> given) { config = given; }
        @Override public Class<? extends Task> taskClass() { return Writer.class; }
        @Override public List<Map<String, String>> taskConfigs(int atMost) { return tasksOf(config); }
        @Override public void stop() { }
        @Override public ConfigDef config() { return CONFIG; }
        @Override public String version() { return "1"; }
    }

    /** Goes on behind the line that Connect has kept for the file. */
    public static class Reader extends SourceTask {
        private Map<String, String> file;
        private String topic;
        private long next;

        @Override public void start(Map<String, String> config) {
            file = Map.of("file", config.get("file"));
            topic = config.get("topic");
            Map<String, Object> kept = context.offsetStorageReader().offset(file);
            next = kept == null ? 0 : (Long) kept.get("next");
        }

        @Override public List<SourceRecord> poll() throws InterruptedException {
            List<SourceRecord> records = new ArrayList<>();
            try {
                for (String line : Files.readAllLines(Path.of(file.get("file"))).stream().skip(next).toList())
                    records.add(new SourceRecord(file, Map.of("next", ++next), topic, Schema.STRING_SCHEMA, line));
            } catch (IOException e) {
                throw new ConnectException(e);
            }
            if (records.isEmpty()) Thread.sleep(20);
            return records;
        }

        @Override public void stop() { }
        @Override public String version() { return "1"; }
    }

    public static class Writer extends SinkTask {
        private Path file;

        @Override public void start(Map<String, String> config) { file = Path.of(config.get("file")); }

        @Override public void put(Collection<SinkRecord> records) {
            try {
                Files.write(file, records.stream().map(record -> (String) record.value()).toList(),
                    StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new ConnectException(e);
            }
        }

        @Override public void stop() { }
        @Override public String version() { return "1"; }
    }
}
