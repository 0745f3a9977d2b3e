package io.tidemark.transport;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.FrameDescriptor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The simulator's entry point to the frame assembler: splits a byte stream into frames. */
public final class FrameCutter {
    private final FrameAssembler assembler;

    public FrameCutter(BooleanSupplier takesFrames, Consumer<Frame> sink) {
        assembler = new FrameAssembler(FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT, new FrameSink() {
            @Override
            public boolean takesFrames() {
                return takesFrames.getAsBoolean();
            }

            @Override
            public void onFrame(Frame frame) {
                sink.accept(frame);
            }
        });
    }

    public void onBytes(byte[] bytes) {
        assembler.onBytes(Buffers.wrap(bytes), 0, bytes.length);
    }

    /** Delivers the frames buffered while the receiver was paused. */
    public void resume() {
        assembler.resume();
    }

    public boolean hasKept() {
        return assembler.hasGathered();
    }
}
