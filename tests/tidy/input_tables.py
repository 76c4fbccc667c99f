"""What the rules of rules_input.py allow, and why. The keys within a file are names of functions, with blanks."""
from typing import Dict

NETMESH_JSON = "netmesh parses only what it wrote itself, and the listing of nft"
OWN_JSON: Dict[str, str] = {
    "events/proof/claim.cpp": "only the client reads claims; protobuf's parser stops at 100 levels",
    "netmesh/kernel/nft.cpp": NETMESH_JSON,
    "netmesh/plan/memory.cpp": NETMESH_JSON,
    "netmesh/plan/rules/expressions.cpp": NETMESH_JSON,
}

SCHEMA = "the nesting of the protobuf schema"
JSON_DEPTH = "JsonLimits::depth"
# What bounds the depth.
RECURSION: Dict[str, Dict[str, str]] = {
    "runtime/containers/files/volume_mount.cpp": {"is_without_mounts": "kFilesLookedAtMax"},
    "netmesh/plan/rules/relay_rules.cpp": {"may_drop": "kUserChainDepthMax"},
    "actors/agent/node_volumes.cpp": {"step_move follow_port": "each calls itself only from a later message"},
    "actors/leader/desire_order.cpp": {"ask_for_desire": "it calls itself only from the reply to a later message"},
    "actors/manager/view_actor.cpp": {"take_snapshot_step": "it calls itself only from a later message"},
    "actors/plan/node/role_machine.cpp": {"perform_all": "it calls itself only with the result of an effect"},
    "actors/plan/node/role_manager.cpp": {"open_log": "it calls itself only with the result of an effect"},
    "actors/plan/placement/place_tree.cpp": {"next": "kSpreadLevelsMax"},
    "actors/plan/placement/spread_counts.cpp": dict.fromkeys(("add", "take_from_fullest", "add_crowded"),
                                                             "kSpreadLevelsMax"),
    "runtime/entry/request_log.cpp": {"expire_later": "it calls itself only from a timer"},
    "runtime/history/why_narrator.cpp": {"clause room_clause": "kCausesDeep"},
    "actors/plan/service/task_progress.cpp": {"resume end": "end() sets a phase in which resume() does not call it"},
    "runtime/wire/handshake_queue.cpp": {"start_some": "each round is a new job of the pool"},
    "runtime/volumes/pools/pool_set.cpp": {"check_space": "each round is a new job of the pool"},
    "runtime/containers/drivers/driver_mounts.cpp": {"retry_later retry_now": "each round is a new job of the pool"},
    "runtime/containers/oci/seccomp_ranges.cpp": {"prepend_search": "each call halves at most 8,193 ranges"},
    "runtime/containers/logs/kept_output.cpp": {"drop_expired": "each round is a new job of the pool"},
    "runtime/api/streams/named_tasks.cpp": {"forget_old": "each round is a new job of the pool"},
    "runtime/containers/executor_prepare.cpp": {"answer_when_listening": "it calls itself only from a later job"},
    "events/domain/values.cpp": {"learn": SCHEMA, "message field": SCHEMA},
    "runtime/swarm/output_eraser.cpp": {"work": "it calls itself only from a later job"},
    "runtime/swarm/output_expiry.cpp": {"look_later": "it calls itself only from a later job"},
    "events/domain/payload_refs.cpp": {"learn collect": SCHEMA},
    "events/domain/spec/spec_changes.cpp": {"look_at entries lists field messages": SCHEMA},
    "events/raft/candidate.cpp": {"stand count_vote": "one pre-vote, then one vote"},
    "events/store/dropped_tree.cpp": {"kept_root": "each call halves a range of 64-bit numbers"},
    "events/store/lmdb/record_tree.cpp": {"range": "each call halves a range of 64-bit numbers"},
    "runtime/access/access_log.cpp": {"send_report": "it calls itself only from a later job"},
    "runtime/api/json/record_json.cpp": {"single_to_json element_to_json message_to_json": SCHEMA},
    "runtime/api/json/unsupported.cpp": {"asks asks_for_nothing": JSON_DEPTH},
    "runtime/containers/logs/log_copier.cpp": {"schedule turn_of copy": "each turn is a new job of the pool"},
    "runtime/identity/renewal.cpp": {"look look_later": "it calls itself only from a later job"},
    "runtime/proof/log_heads.cpp": {"run": "it calls itself only from a later job"},
    "runtime/node/usage/usage_sampler.cpp": {"sample_later take_sample": "each round is a new job of the pool"},
    "runtime/swarm/agent_services.cpp": {"look_at_host_later": "it calls itself only from a later job"},
    "runtime/swarm/image_expiry.cpp": {"sweep_later": "it calls itself only from a later job"},
    "runtime/swarm/api_orders.cpp": {"copy": "it calls itself only from a later callback"},
    "runtime/swarm/restore_watch.cpp": {"ask_former_managers ask_original": "it calls itself only from a later job"},
    "runtime/system/watcher.cpp": {"watch_process watch_child": "it calls itself only from a later callback"},
    "runtime/swarm/role_driver.cpp": {"input": "it calls itself only from a later job"},
    "runtime/proof/log_check.cpp": {"check_log": "calls itself once, with one record at a time"},
    "runtime/build/build_words.cpp": {"take_until take_variable take_default take_edit": "kDepthMax"},
    "runtime/catalog/filter.cpp": {"either both single bracketed": "kDepthMax",
                                   "any_at": "the nesting of the catalog's own answers"},
    "actors/leader/content_destroyer.cpp": {"look_soon look look_at_expiry destroy_expired": "each cycle has a timer"},
    "actors/leader/volume_plan_runner.cpp": {"submit": "the call is in a callback; kVolumeCommandTriesMax"},
    "events/domain/volume.h": {"options_of": "it calls an overload"},
    "actors/leader/content_refresher.cpp": {"refresh": "the call is in a callback that a timer runs"},
    "runtime/control/submit_call.cpp": {"serve": "the call is in a callback that runs after serve() has returned"},
    "runtime/control/submit_stream.cpp": {"serve": "the call is in a callback that runs after serve() has returned"},
    "runtime/images/archive/archive_loader.cpp": {"load_oci_image": "kDepthMax"},
    "runtime/node/config/config_file.cpp": {"add_setting": JSON_DEPTH},
    "runtime/event_stream/log_schema.cpp": {"message field single": SCHEMA},
    "runtime/template/template_functions.cpp": {"text_of": "the nesting of the data; templates cannot nest values"},
    "runtime/template/template_parser.cpp": {"list action branches named pipeline operand": "kNestingMax"},
    "runtime/template/template_run.cpp": {"whole nodes node loop turn": "twice kNestingMax, checked in nodes()",
                                          "pipeline call operand evaluate": "kNestingMax of the parser",
                                          "work_of": "the nesting of the data; templates cannot nest values"},
}

# The constant that limits the result.
EXPANSIONS: Dict[str, Dict[str, str]] = {
    "runtime/build/build_words.cpp": {"Expansion": "kWordBytesMax", "expand expand_document": "kInsertedBytesMax"},
    "runtime/build/build_words.h": {"WordExpander": "kInsertedBytesMax"},
    "runtime/build/change_variables.cpp": {"expand_pairs expand_change expand_changes": "kInsertedBytesMax"},
    "runtime/containers/logs/log_message.cpp": {"expand_tag": "kTagBytesMax"},
    "runtime/containers/oci/mounts.cpp": {"expanded": "kTemplateWorkMax"},
    "runtime/containers/oci/templates.cpp": {"expand": "kTemplateWorkMax", "expand_file": "kTemplateWorkMax"},
}

BUILD_FOLDER = "a folder of the build, named by the daemon"
CONTAINER_FOLDER = "the container's folder, and names that the daemon chooses in it"
VOLUME_FOLDER = "the folder of the volumes, and names that is_name() has checked"
STAGED_FILE = "the entries of an archive are kept under numbers, not under their names"
DESCRIPTOR = "the path of a descriptor in /proc"
WALK = "a walk that follows no links"
# Why the path cannot lead out of its root.
OWN_PATHS: Dict[str, Dict[str, str]] = {
    "runtime/build/image_files.cpp": {"mount_overlay": BUILD_FOLDER},
    "runtime/build/remote_source.cpp": {"clean_up": WALK + ", in a clone that nothing else writes"},
    "runtime/build/scratch_folder.cpp": {"ScratchFolder": BUILD_FOLDER},
    "runtime/containers/files/disk_use.cpp": {"file_bytes_below": WALK + "; it only adds up sizes"},
    "runtime/containers/files/file_changes.cpp": {"pack": CONTAINER_FOLDER, "changes_of": WALK},
    "runtime/containers/files/file_view.cpp": {"mount_all of_layers of_root": CONTAINER_FOLDER,
                                               "of_process": "entries of a process in /proc"},
    "runtime/containers/files/inode_spread.cpp": {"is_ext4_without_journal": "entries of the kernel in /sys",
                                                  "spread_subfolders": "folders that the daemon creates"},
    "runtime/containers/files/overlay_redirects.cpp": {"are_redirects_default": "parameters of the kernel in /sys",
                                                       "has_redirects": WALK + "; it reads no content"},
    "runtime/containers/files/root_fs.cpp": {
        "make_dir count_links mount_links link_layers mount_root mount_layers": CONTAINER_FOLDER,
        "open_in_root": "the root itself"},
    "runtime/containers/files/tree_copy.cpp": {"link_again": DESCRIPTOR},
    "runtime/containers/files/volume_absences.cpp": {
        "write forget note_presence note_removal was_present note_restore is_from_backup check": VOLUME_FOLDER},
    "runtime/containers/files/volume_mount.cpp": {"credentials_text mount_by_program": "files that the daemon names",
                                                  "check_no_mounts": VOLUME_FOLDER, "is_without_mounts": WALK},
    "runtime/containers/files/volume_disks.cpp": {
        "note_volume_disks forget_volume_disks lacks_volume_disk": "notes in a folder that only the daemon writes"},
    "runtime/containers/files/known_volumes.cpp": {"save places_of": "files that the daemon names"},
    "runtime/containers/files/volumes_guard.cpp": {"set_home_name home_name": VOLUME_FOLDER},
    "runtime/containers/files/volume_file.cpp": {"write_volume_file read_volume_file": VOLUME_FOLDER},
    "runtime/containers/files/volumes.cpp": {
        "make read_volume list copy_up remove_unused give_name finish_removals delete_removed": VOLUME_FOLDER,
        "mark_as_kept create is_placeholder ensure rename":
            "a fixed name beside _data; mknod and unlink do not follow a link"},
    "runtime/images/archive/archive_loader.cpp": {"add_layers": STAGED_FILE},
    "runtime/images/archive/decompressed_stream.cpp": {"file_source": "this rule checks its callers"},
    "runtime/images/archive/rootfs_import.cpp": {"measure import_rootfs": "a temporary file of the store"},
    "runtime/images/archive/staged_archive.cpp": {"keep_file text size_bytes": STAGED_FILE},
    "runtime/images/archive/unpack_limit.cpp": {"of_disk": "a folder of the store"},
    "runtime/images/store/layer_tree.cpp": {"make over": "the root itself", "set_node": DESCRIPTOR,
                                            "clear holds_mounts": WALK + ", from one name in a descriptor's folder"},
    "runtime/images/store/layer_writer.cpp": {"sync_tree": WALK + ", in a layer that nothing else writes",
                                              "link_files": "the folder above two folders of the daemon",
                                              "link_from_files": DESCRIPTOR},
}
