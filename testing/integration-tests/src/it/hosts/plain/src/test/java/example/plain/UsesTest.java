package example.plain;

/** Runs the tests under Surefire. */
class UsesTest extends Uses {}
