package io.tidemark.transport;

/** Receives frames from a {@link FrameAssembler}. */
interface FrameSink {
    /** Returns false while reading is paused and after the connection has closed. */
    boolean takesFrames();

    /** Handles a frame, which is valid only during this call. */
    void onFrame(Frame frame);
}
