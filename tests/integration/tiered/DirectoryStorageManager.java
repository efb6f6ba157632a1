import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** A tiered storage plugin for Apache Kafka that keeps Penstock's object layout in the directory rsm.config.directory. */
public class DirectoryStorageManager implements RemoteStorageManager {
    private static final int CHUNK_BYTES = 4 << 20;
    private static final Map<IndexType, String> INDEX_NAMES = Map.of(IndexType.OFFSET, "offset", IndexType.TIMESTAMP, "timestamp",
        IndexType.PRODUCER_SNAPSHOT, "producerSnapshot", IndexType.LEADER_EPOCH, "leaderEpoch", IndexType.TRANSACTION, "transaction");

    private final ObjectMapper json = new ObjectMapper();
    private Path directory;

    @Override
    public void configure(Map<String, ?> configs) {
        directory = Path.of(configs.get("directory").toString());
    }

    private Path object(RemoteLogSegmentMetadata segment, String suffix) {
        TopicIdPartition partition = segment.topicIdPartition();
        return directory.resolve(String.format("%s-%s/%d/%020d-%s.%s", partition.topic(), partition.topicId(),
            partition.partition(), segment.startOffset(), segment.remoteLogSegmentId().id(), suffix));
    }

    private static void addIndex(IndexType type, byte[] content, ByteArrayOutputStream indexes, ObjectNode layout) {
        layout.putObject(INDEX_NAMES.get(type)).put("position", indexes.size()).put("size", content.length);
        indexes.writeBytes(content);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment,
            LogSegmentData data) throws RemoteStorageException {
        int size = segment.segmentSizeInBytes();
        ObjectNode manifest = json.createObjectNode().put("version", "1").put("compression", false);
        manifest.putObject("chunkIndex").put("type", "fixed").put("originalChunkSize", CHUNK_BYTES).put("originalFileSize", size)
            .put("transformedChunkSize", CHUNK_BYTES).put("finalTransformedChunkSize", (size - 1) % CHUNK_BYTES + 1);
        ObjectNode layout = manifest.putObject("segmentIndexes").putNull("transaction");
        ByteArrayOutputStream indexes = new ByteArrayOutputStream();
        try {
            addIndex(IndexType.OFFSET, Files.readAllBytes(data.offsetIndex()), indexes, layout);
            addIndex(IndexType.TIMESTAMP, Files.readAllBytes(data.timeIndex()), indexes, layout);
            addIndex(IndexType.PRODUCER_SNAPSHOT, Files.readAllBytes(data.producerSnapshotIndex()), indexes, layout);
            addIndex(IndexType.LEADER_EPOCH, Utils.toArray(data.leaderEpochIndex()), indexes, layout);
            if (data.transactionIndex().isPresent()) {
                addIndex(IndexType.TRANSACTION, Files.readAllBytes(data.transactionIndex().get()), indexes, layout);
            }
            Files.createDirectories(object(segment, "log").getParent());
            Files.copy(data.logSegment(), object(segment, "log"));
            Files.write(object(segment, "indexes"), indexes.toByteArray());
            Files.write(object(segment, "rsm-manifest"), json.writeValueAsBytes(manifest));
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
        return Optional.empty();
    }

    private InputStream read(RemoteLogSegmentMetadata segment, String suffix, int position, int size) throws RemoteStorageException {
        try {
            return new ByteArrayInputStream(Files.readAllBytes(object(segment, suffix)), position, size);
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
        return read(segment, "log", start, segment.segmentSizeInBytes() - start);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int last) throws RemoteStorageException {
        return read(segment, "log", start, last - start + 1);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        JsonNode range;
        try {
            range = json.readTree(object(segment, "rsm-manifest").toFile()).get("segmentIndexes").get(INDEX_NAMES.get(type));
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
        if (range.isNull()) {
            throw new RemoteResourceNotFoundException("The segment has no " + type + " index");
        }
        return read(segment, "indexes", range.get("position").intValue(), range.get("size").intValue());
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        try {
            for (String suffix : List.of("log", "indexes", "rsm-manifest")) {
                Files.deleteIfExists(object(segment, suffix));
            }
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public void close() {
    }
}
