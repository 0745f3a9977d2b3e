package io.tidemark.security.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import java.util.Properties;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
            a+b                       | b+a                                           | false
            A=1+B=2                   | B=2+A=1                                       | false
            """)
    void shouldMatchOnlyTheSameSubject(String written, String name, boolean matches) {
        Principal caller = new Principal(name);
        AccessRules rules = new AccessRules('"' + written + "\" read topic t");

        assertEquals(matches, rules.allows(caller, Right.READ, ResourceType.TOPIC, "t"));
        assertEquals(matches, access("super.users", written).caller(caller, "") == null);
        assertEquals(matches, access("broker.users", written).mayActAsBroker(caller));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            C = US, O = Acme, CN = jo | write CN=jo,O=Acme,C=US;
            CN = jo, O = "Acme, Inc." | write O="Acme, Inc.",CN=jo;
            subject=O = Acme, CN = jo | OpenSSL's format
            /O=Acme/CN=jo             | OpenSSL's format
            CN=jo,favouriteDrink=tea  | unknown attribute
            CN=Doe, Jo                | malformed
            CN=J\\F6                  | invalid character
            emailAddress=j\\C3\\B6@a  | invalid character
            """)
    void shouldRejectASubjectThatCannotMatch(String written, String reason) {
        String message = assertThrows(IllegalArgumentException.class, () -> access("super.users", written))
                .getMessage();
        assertTrue(message.contains(reason), message);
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
