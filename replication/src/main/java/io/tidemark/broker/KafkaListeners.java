package io.tidemark.broker;

import io.tidemark.broker.GivenProperties.Value;
import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.security.SecurityProtocol;
import io.tidemark.text.ConfigKeys;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Derives the broker's one address from Kafka's listener keys, and checks that it is as secure as they ask. */
final class KafkaListeners {
    private static final String BOUND = "listeners";
    private static final String ADVERTISED = "advertised.listeners";
    private static final String PROTOCOL_MAP = "listener.security.protocol.map";
    private static final String CONTROLLER_NAMES = "controller.listener.names";
    private static final String INTER_BROKER_NAME = "inter.broker.listener.name";

    static final List<String> KEYS = List.of(BOUND, ADVERTISED, PROTOCOL_MAP, CONTROLLER_NAMES, INTER_BROKER_NAME);

    private static final String PLAINTEXT = SecurityProtocol.PLAINTEXT.name();
    private static final String ANY_HOST = "0.0.0.0";
    private static final Pattern LISTENER = Pattern.compile("([\\w-]+)://\\[?([\\w.:%-]*)]?:(\\d{1,5})");

    private final GivenProperties given;
    private final List<String> controllers;
    /** Includes KRaft's listeners, because controller requests use the same port as all others. */
    private final Set<String> namesInUse = new TreeSet<>();

    private KafkaListeners(GivenProperties given) {
        this.given = given;
        this.controllers = upperCaseItems(CONTROLLER_NAMES);
    }

    static void offer(GivenProperties given) {
        KafkaListeners listeners = new KafkaListeners(given);
        listeners.offerAddress(BOUND, BrokerSetting.HOST.key(), BrokerSetting.PORT.key());
        listeners.offerAddress(ADVERTISED, BrokerSetting.ADVERTISED_HOST.key(), BrokerSetting.ADVERTISED_PORT.key());
        listeners.checkProtocols();
    }

    /** As in Kafka, a listener on all interfaces advertises the machine's name by default. */
    static Optional<String> defaultAdvertisedHost(Map<String, Value> values) {
        if (!new Value(BOUND, ANY_HOST).equals(values.get(BrokerSetting.HOST.key()))
                || values.containsKey(BrokerSetting.ADVERTISED_HOST.key())) {
            return Optional.empty();
        }
        try {
            return Optional.of(InetAddress.getLocalHost().getCanonicalHostName());
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("the name of this machine does not resolve; set " + ADVERTISED, e);
        }
    }

    private void offerAddress(String key, String hostKey, String portKey) {
        List<Matcher> served = new ArrayList<>();
        for (String item : ConfigKeys.items(given.read(key))) {
            Matcher listener = LISTENER.matcher(item);
            if (!listener.matches()) {
                given.problems().add(key + " must be NAME://HOST:PORT, such as PLAINTEXT://localhost:9092");
                return;
            }
            String name = listener.group(1).toUpperCase(Locale.ROOT);
            namesInUse.add(name);
            if (!controllers.contains(name)) {
                served.add(listener);
            }
        }
        if (served.size() > 1) {
            given.problems()
                    .add(key + " must have one listener, because a broker has one port: names="
                            + served.stream().map(listener -> listener.group(1)).toList());
        } else if (served.size() == 1) {
            String host = served.get(0).group(2);
            if (!host.isEmpty() || key.equals(BOUND)) {
                given.offer(hostKey, key, text -> host.isEmpty() ? ANY_HOST : host);
            }
            given.offer(portKey, key, text -> served.get(0).group(3));
        }
    }

    private void checkProtocols() {
        Map<String, String> protocols = new HashMap<>();
        for (String entry : upperCaseItems(PROTOCOL_MAP)) {
            String[] parts = entry.split("\\s*:\\s*", -1);
            if (parts.length != 2 || protocols.put(parts[0], parts[1]) != null) {
                given.problems().add(PROTOCOL_MAP + " must have one NAME:PROTOCOL for each listener");
                return;
            }
        }
        if (namesInUse.isEmpty()) {
            namesInUse.add(PLAINTEXT);
        }
        namesInUse.addAll(controllers);
        namesInUse.addAll(upperCaseItems(INTER_BROKER_NAME));
        for (String name : namesInUse) {
            Optional<SecurityProtocol> protocol = Stream.of(SecurityProtocol.values())
                    .filter(one -> one.name().equals(protocols.getOrDefault(name, name)))
                    .findFirst();
            if (protocol.isPresent()) {
                checkProtocol(name, protocol.get());
            } else if (protocols.containsKey(name) || !controllers.contains(name)) {
                given.problems().add("listener " + name + " has no known protocol; set it in " + PROTOCOL_MAP);
            }
        }
    }

    /** A key store makes the port require TLS, and a credentials file makes it require authentication. */
    private void checkProtocol(String name, SecurityProtocol protocol) {
        List<String> missing = new ArrayList<>();
        if (protocol.usesTls()) {
            missing.add("ssl.keystore.location");
        }
        if (protocol.usesSasl()) {
            missing.add("sasl.credentials.file");
        }
        missing.removeIf(given::has);
        if (!missing.isEmpty()) {
            given.problems()
                    .add("listeners with " + protocol + " need " + String.join(" and ", missing) + ": listener="
                            + name);
        }
    }

    private List<String> upperCaseItems(String key) {
        return ConfigKeys.items(given.read(key).toUpperCase(Locale.ROOT));
    }
}
