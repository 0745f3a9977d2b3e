package io.tidemark.client.internal.support;

import java.util.ArrayDeque;
import java.util.Collections;

/**
 * A deque that an addition without memory leaves unchanged. An {@link ArrayDeque} grows after it has stored an element,
 * and looks empty if that fails.
 *
 * @param <E> the element type
 */
@SuppressWarnings("serial")
public final class SafeDeque<E> extends ArrayDeque<E> {
    private static final int INITIAL_CAPACITY = 8;

    private int capacity = INITIAL_CAPACITY;

    public SafeDeque() {
        super(INITIAL_CAPACITY);
    }

    @Override
    public void addFirst(E element) {
        makeRoom(element);
        super.addFirst(element);
    }

    @Override
    public void addLast(E element) {
        makeRoom(element);
        super.addLast(element);
    }

    /** Only {@code addAll} grows before it stores. */
    private void makeRoom(E filler) {
        final int size = size();
        if (size < capacity) {
            return;
        }
        capacity = 2 * size;
        try {
            addAll(Collections.nCopies(size, filler));
        } finally {
            capacity = size();
            while (size() > size) {
                removeLast();
            }
        }
    }
}
