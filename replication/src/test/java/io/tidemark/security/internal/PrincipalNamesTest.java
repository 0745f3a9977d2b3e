package io.tidemark.security.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Subjects as OpenSSL prints them, against the names that the JDK gives to certificates. */
class PrincipalNamesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            CN=jo,SN=Doe,GN=Jo        | CN=jo,2.5.4.4=#0c03446f65,2.5.4.42=#0c024a6f  | true
            CN=jo,SN=Doe,GN=Jo        | CN=jo,2.5.4.4=#1303446f65,2.5.4.42=#13024a6f  | true
            CN=jo,SN=Doe,GN=Jo        | CN=jo,2.5.4.42=#0c03446f65,2.5.4.4=#0c024a6f  | false
            title=a,postalCode=1      | 2.5.4.12=#0c0161,2.5.4.17=#0c0131             | true
            emailAddress=a@b,street=c | 1.2.840.113549.1.9.1=#1603614062,STREET=c     | true
            serialNumber=1            | 2.5.4.5=#0c0131                               | true
            2.5.4.42=#0c024a6f        | 2.5.4.42=#0c024a6f                            | true
            GN=\\C3\\A9               | 2.5.4.42=#1e0200e9                            | true
            GN=Jo                     | 2.5.4.42=#0c026a6f                            | false
            GN=Jo                     | 2.5.4.42=#04024a6f                            | false
            CN=a \\C3\\A9 b \\C3\\A9  | CN=a é b é                                    | true
            UID=1+CN=a,O=b            | CN=a+UID=1,O=b                                | true
            UID=1+CN=a,O=b            | CN=a,UID=1,O=b                                | false
            UID=1+CN=a                | CN=a\\+UID\\=1                                | false
            CN=a\\, b+OU=c            | OU=c+CN=a\\, b                                | true
            CN=a,O=b                  | O=b,CN=a                                      | false
            O=b, CN=a                 | CN=a,O=b                                      | false
            CN = a                    | CN=a                                          | true
            CN = a, O = b             | CN=a,O=b                                      | true
            CN = a, O = b             | O=b,CN=a                                      | false
            CN = a, O = "b, c"        | CN=a,O=b\\, c                                 | true
            CN = a, GN = Jo           | CN=a,2.5.4.42=#0c024a6f                       | false
            CN = a, serialNumber = 1  | CN=a,2.5.4.5=#130131                          | true
            CN = a, serialNumber = 1  | CN=a,2.5.4.5=#0c0131                          | false
            role=a                    | role=a                                        | true
            User:role=a               | role=a                                        | true
            role=a                    | 2.5.4.72=#0c0161                              | true
            role=a                    | ROLE=a                                        | false
            cn=a                      | cn=a                                          | false
            CN=a,drink=tea            | CN=a,drink=tea                                | true
            CN=a,drink=tea            | CN=a                                          | false
            Subject=a                 | Subject=a                                     | true
            CN=a \\C3\\A9             | CN=aé                                         | false
            a+b                       | b+a                                           | false
            A=1+B=2                   | B=2+A=1                                       | false
            """)
    void shouldMatchOnlyTheSameSubject(String written, String name, boolean matches) {
        Principal caller = new Principal(name);
        AccessRules rules = new AccessRules('"' + written.replace("\"", "\"\"") + "\" read topic t");

        assertEquals(matches, rules.allows(caller, Right.READ, ResourceType.TOPIC, "t"));
        assertEquals(matches, access("super.users", written).caller(caller, "") == null);
        assertEquals(matches, access("broker.users", written).mayActAsBroker(caller));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            C = US, O = Acme, CN = jo | write CN=jo,O=Acme,C=US;
            CN = jo, O = "Acme, Inc." | write O="Acme, Inc.",CN=jo;
            Subject: O = Acme         | OpenSSL's format
            CN=jo,favouriteDrink=tea  | unknown attribute
            CN=Doe, Jo                | malformed
            CN=J\\F6                  | invalid character
            emailAddress=j\\C3\\B6@a  | invalid character
            """)
    void shouldWarnAboutADoubtfulSubject(String written, String reason) {
        Logger logger = (Logger) LoggerFactory.getLogger(PrincipalNames.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        logger.addAppender(logged);
        logger.setLevel(Level.WARN);
        try {
            String rule = '"' + written.replace("\"", "\"\"") + "\" read topic t\n";
            assertEquals(2, new AccessRules(rule + rule).list().size());
        } finally {
            logger.detachAppender(logged);
            logger.setLevel(null);
        }
        List<String> warnings = logged.list.stream()
                .filter(event ->
                        event.getThreadName().equals(Thread.currentThread().getName()))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(warnings.get(0).contains(reason), warnings::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"subject=O = Acme, CN = jo", "/O=Acme/CN=jo"})
    void shouldRejectASubjectThatCannotMatch(String written) {
        String message = assertThrows(IllegalArgumentException.class, () -> access("super.users", written))
                .getMessage();
        assertTrue(message.contains("OpenSSL's format"), message);
    }

    private static AccessControl access(String key, String value) {
        Properties properties = new Properties();
        properties.setProperty(key, value);
        properties.setProperty("authorizer.class.name", DenyAll.class.getName());
        return new AccessControl(SecurityConfig.from(properties), Set.of());
    }

    /** Leaves rights only to super users and brokers. */
    public static final class DenyAll implements io.tidemark.security.Authorizer {
        @Override
        public boolean allows(Principal principal, Right right, ResourceType type, String name) {
            return false;
        }
    }
}
