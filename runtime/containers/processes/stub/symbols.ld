/* The functions that crun and conmon import from libsystemd. They call these only for systemd's cgroup manager, the
   journal and NOTIFY_SOCKET; check that before you add one. If either imports another one, both get the real library. */
sd_bus_call = unsupported;
sd_bus_default_system = unsupported;
sd_bus_default_user = unsupported;
sd_bus_error_free = unsupported;
sd_bus_error_get_errno = unsupported;
sd_bus_match_signal_async = unsupported;
sd_bus_message_append = unsupported;
sd_bus_message_append_array = unsupported;
sd_bus_message_append_basic = unsupported;
sd_bus_message_append_strv = unsupported;
sd_bus_message_close_container = unsupported;
sd_bus_message_new_method_call = unsupported;
sd_bus_message_open_container = unsupported;
sd_bus_message_read = unsupported;
sd_bus_message_unref = unsupported;
sd_bus_process = unsupported;
sd_bus_unref = unsupported;
sd_bus_wait = unsupported;
sd_journal_send = unsupported;
sd_journal_send_with_location = unsupported;
sd_journal_sendv = unsupported;
sd_journal_sendv_with_location = unsupported;
sd_notify = unsupported;
sd_notify_barrier = unsupported;

VERSION {
  LIBSYSTEMD_209 { global: sd_journal_*; sd_notify; local: *; };
  LIBSYSTEMD_221 { global: sd_bus_*; };
  LIBSYSTEMD_237 { global: sd_bus_match_signal_async; };
  LIBSYSTEMD_246 { global: sd_notify_barrier; };
}
