/** Tests of the active controller, on the in-memory coordination service and a virtual clock. */
@NullMarked
package io.tidemark.conductor.controller;

import org.jspecify.annotations.NullMarked;
