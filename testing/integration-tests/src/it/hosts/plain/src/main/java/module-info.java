open module example.plain {
    requires io.tidemark.junit;
    requires io.tidemark.spring;
    requires org.junit.jupiter.api;
    requires org.junit.platform.launcher;
    requires spring.boot;
    requires spring.boot.autoconfigure;
    requires spring.context;
    requires spring.beans;
    requires tidemark.replication;
}
