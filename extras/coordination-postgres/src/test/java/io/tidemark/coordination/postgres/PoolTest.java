package io.tidemark.coordination.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PoolTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | 53300 | sorry, too many clients already
            true  | 08P01 | no more connections allowed (max_client_conn)
            true  | 08P01 | client connections exceeded (max_user_client_connections)
            true  | XX000 | Max client connections reached
            true  | XX000 | MaxClientsInSessionMode: max clients reached
            false | 08P01 | server login has been failing, try again later (server_login_retry)
            false | 08P01 | server conn crashed?
            false | 57P03 | the database system is starting up
            """)
    void shouldTellAFullPoolerFromOneWithoutAServer(boolean isFull, String state, String message) {
        assertEquals(isFull, Pool.sparesOpenConnections(new SQLException("FATAL: " + message, state)));
    }
}
