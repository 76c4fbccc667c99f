// The engine API's routes, one table a resource group; docs/dev/design/engine-api.md lists what each covers.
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

using ApiRoutes = std::vector<Route<ApiContext>>;

ApiRoutes system_routes();
ApiRoutes swarm_routes();
ApiRoutes backup_routes();  // /skein/v1/backup, /skein/v1/restore
ApiRoutes access_routes();  // /skein/v1/access
ApiRoutes node_routes();
ApiRoutes service_routes();
ApiRoutes task_routes();
ApiRoutes network_routes();
ApiRoutes file_routes();  // secrets and configs
ApiRoutes certificate_routes();
ApiRoutes status_routes();  // skein status, skein top
ApiRoutes image_routes();
ApiRoutes image_removal_routes();
ApiRoutes image_place_routes();  // which nodes have an image
ApiRoutes tag_routes();          // of moments
ApiRoutes image_upload_routes();
ApiRoutes image_download_routes();  // docker save, push
ApiRoutes container_routes();
ApiRoutes standalone_routes();  // docker create, start, rm, container prune
ApiRoutes live_routes();        // kill, stop, wait, top, stats
ApiRoutes exec_routes();        // exec, and terminals' sizes
ApiRoutes attach_routes();
ApiRoutes port_routes();    // skein port-forward
ApiRoutes copy_routes();    // files into and out of containers
ApiRoutes build_routes();   // docker build
ApiRoutes change_routes();  // docker diff, export, commit
ApiRoutes volume_routes();
ApiRoutes plugin_routes();
ApiRoutes log_routes();  // container, task and service logs
ApiRoutes event_routes();
ApiRoutes refusal_routes();  // what Docker has and this does not; last

// In the order in which they are tried.
inline constexpr std::array kRouteGroups{
    system_routes,       swarm_routes,   backup_routes,        access_routes,    node_routes,
    log_routes,          service_routes, task_routes,          network_routes,   file_routes,
    image_upload_routes, image_routes,   image_removal_routes, container_routes, standalone_routes,
    live_routes,         exec_routes,    attach_routes,        copy_routes,      volume_routes,
    plugin_routes,       event_routes,   change_routes,        build_routes,     image_download_routes,
    image_place_routes,  tag_routes,     certificate_routes,   port_routes,      status_routes,
    refusal_routes};

// Local or of the swarm; by id, name or prefix of an id.
Result<AccessObject> find_network_object(const ApiContext& context, const std::string& typed);

}  // namespace skein
