package io.tidemark.coordination.zk;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.SessionExpiredException;
import org.apache.zookeeper.KeeperException.Code;

/** Maps ZooKeeper error codes to exceptions. */
final class ZkErrors {
    private ZkErrors() {}

    static CoordinationException rejected(Code code, String what, String servers) {
        String where = "code=" + code + ", call=" + what + ", servers=" + servers;
        return switch (code) {
            case NOAUTH, AUTHFAILED, INVALIDACL, SESSIONCLOSEDREQUIRESASLAUTH ->
                new AccessDeniedException(
                        "ZooKeeper denied access: " + where + "; check the credentials and the node's ACL");
            case SESSIONEXPIRED -> new SessionExpiredException("ZooKeeper ended the session: " + where);
            case SESSIONMOVED, THROTTLEDOP ->
                new ConnectionLostException("ZooKeeper temporarily rejected a request: " + where + "; try again");
            default -> new CoordinationException("ZooKeeper rejected a request: " + where);
        };
    }

    /**
     * Whether the code proves that a transaction was not applied. Others do not: the server's FinalRequestProcessor
     * replies MARSHALLINGERROR to any unexpected exception after it has applied the transaction.
     */
    static boolean provesNotApplied(Code code) {
        return switch (code) {
            case NONODE,
                    NODEEXISTS,
                    NOTEMPTY,
                    BADVERSION,
                    NOCHILDRENFOREPHEMERALS,
                    BADARGUMENTS,
                    NOAUTH,
                    AUTHFAILED,
                    INVALIDACL,
                    SESSIONCLOSEDREQUIRESASLAUTH,
                    SESSIONEXPIRED,
                    SESSIONMOVED,
                    THROTTLEDOP,
                    QUOTAEXCEEDED,
                    NOTREADONLY,
                    EPHEMERALONLOCALSESSION,
                    UNIMPLEMENTED -> true;
            default -> false;
        };
    }
}
