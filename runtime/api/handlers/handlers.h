// The engine API's handlers, one table a resource group; docs/dev/design/engine-api.md lists what each covers.
//
// A row is all that is declared about an operation (runtime/http/operation.h). The context outlives the responses.
// Threads: handlers run on any, at once.
#pragma once
#include <array>
#include <vector>

#include "runtime/api/access_objects.h"
#include "runtime/api/api_context.h"
#include "runtime/http/operation.h"
#include "runtime/http/permit.h"

namespace skein {

using ApiHandlers = std::vector<Handler<ApiContext>>;

ApiHandlers system_handlers();
ApiHandlers swarm_handlers();
ApiHandlers node_handlers();
ApiHandlers service_handlers();
ApiHandlers task_handlers();
ApiHandlers network_handlers();
ApiHandlers file_handlers();  // secrets and configs
ApiHandlers certificate_handlers();
ApiHandlers status_handlers();  // skein status, skein top
ApiHandlers image_handlers();
ApiHandlers image_removal_handlers();
ApiHandlers image_upload_handlers();
ApiHandlers image_download_handlers();  // docker save, push
ApiHandlers container_handlers();
ApiHandlers standalone_handlers();  // docker create, start, rm, container prune
ApiHandlers live_handlers();        // kill, stop, wait, top, stats
ApiHandlers exec_handlers();        // exec, and terminals' sizes
ApiHandlers attach_handlers();
ApiHandlers port_handlers();    // skein port-forward
ApiHandlers copy_handlers();    // files into and out of containers
ApiHandlers build_handlers();   // docker build
ApiHandlers change_handlers();  // docker diff, export, commit
ApiHandlers volume_handlers();
ApiHandlers plugin_handlers();
ApiHandlers log_handlers();  // container, task and service logs
ApiHandlers event_handlers();
ApiHandlers refusal_handlers();  // what Docker has and this does not; last

// In the order in which they are tried.
inline constexpr std::array kHandlerGroups{
    system_handlers,        swarm_handlers,     node_handlers,           log_handlers,          service_handlers,
    task_handlers,          network_handlers,   file_handlers,           image_upload_handlers, image_handlers,
    image_removal_handlers, container_handlers, standalone_handlers,     live_handlers,         exec_handlers,
    attach_handlers,        copy_handlers,      volume_handlers,         plugin_handlers,       event_handlers,
    change_handlers,        build_handlers,     image_download_handlers, certificate_handlers,  port_handlers,
    status_handlers,        refusal_handlers};

// Local or of the swarm; by id, name or prefix of an id.
Result<AccessObject> find_network_object(const ApiContext& context, const std::string& typed);

}  // namespace skein
