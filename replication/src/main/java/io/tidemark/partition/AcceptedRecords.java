package io.tidemark.partition;

import java.util.List;

/**
 * What a leader has stored about the records that it accepted with acks LEADER or NONE (R14b).
 *
 * @param endOffset the end of those records at the time of the write, for the next leader
 * @param behind the ISR and ELR members that may lack some of them; after a restart, they wait for the other members
 */
public record AcceptedRecords(long endOffset, List<Integer> behind) {
    public static final AcceptedRecords NONE = new AcceptedRecords(0, List.of());

    public AcceptedRecords {
        behind = List.copyOf(behind);
    }

    /** Returns whether exactly these members are behind. Does not allocate. */
    boolean lists(List<Replica> members) {
        boolean isEqual = members.size() == behind.size();
        for (int i = 0; isEqual && i < members.size(); i++) {
            isEqual = members.get(i).broker() == behind.get(i);
        }
        return isEqual;
    }
}
