skein_test(events_proof_test DEPS skein_events)
