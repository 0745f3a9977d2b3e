import io.tidemark.log.Log;
import io.tidemark.log.LostRecordsException;
import java.nio.file.Path;

public class LogSalvageExample {
    public static void main(String[] args) {
        var dir = Path.of(args[0]);
        if (!Log.verify(dir).isIntact()) {
            System.out.println("lost offsets: " + Log.salvage(dir).lostOffsets());
        }
        try (var log = Log.open(dir);
                var tail = log.tail(log.logStartOffset())) {
            while (tail.position() < log.logEndOffset()) {
                try {
                    if (tail.advance()) {
                        System.out.println(new String(tail.record().value()));
                    }
                } catch (LostRecordsException e) {
                    System.out.println("lost " + e.fromOffset() + ", continuing at " + e.nextValidOffset());
                }
            }
        }
    }
}
