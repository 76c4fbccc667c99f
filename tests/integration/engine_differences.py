"""Results of node/same_as_dockerd_test.py that differ between Debian's dockerd 20.10 and skeind.

A reason, and the patterns (fnmatch) of the results that it explains.
"""

INTENDED = {
    "Skein answers as API 1.47, which has added or removed these fields (Docker's API changelog)": [
        "inspect: *.DNSNames", "inspect: network.EnableIPv4", "inspect: *.HostConfig.KernelMemory*",
        "inspect: options.NetworkSettings.Networks.net.Aliases", "inspect: listed.NetworkSettings.*.Aliases",
        "inspect: image.ContainerConfig.Env"],
    "Skein has the values and words of newer Docker releases": [
        "inspect: created.HostConfig.NetworkMode", "inspect: *.HostConfig.MaskedPaths",
        "daemon.json: info.SecurityOptions", "exec: missing program status",
        "exec: stopped", "links: stopped", "ports: taken"],
    "Layers and namespaces are stored in other places, and images are not made by a version of Docker": [
        "inspect: *.GraphDriver.Data*", "inspect: *.NetworkSettings.Sandbox*", "inspect: image.DockerVersion"],
    "The paths of a container's files and the id of its network are known before its first start": [
        "inspect: created.*Path", "inspect: created.NetworkSettings.Networks.bridge.NetworkID"],
    "A network shows the gateway that was chosen for it": ["inspect: network.IPAM.Config"],
    "OomKillDisable is null unless it was given, as in dockerd with cgroups v2": [
        "inspect: *.HostConfig.OomKillDisable"],
    "Health checks are not reported as exec events, which would be three for each check": ["health: events of checks"],
    "The engine has a label that names its load balancer, for constraints": ["daemon.json: info.Labels"],
}

# Skein should do what dockerd does. The test fails if one of these patterns matches no difference.
KNOWN_FAULTS = {
    "/etc/hosts keeps the former address of a linked container that has started again": ["links: new address*"],
    "docker exec --user loses the groups of --group-add": ["exec: user"],
    "A start that fails because of a port leaves no exit code and no error": ["ports: state after taken*"],
    "Links keep the former name of a renamed container": ["links: renamed"],
    "The name of a link does not find its container": ["links: by the name of the link*"],
    "--publish-all changes HostConfig.PortBindings": ["ports: chosen"],
    "An exec that cannot start has another status or message": [
        "exec: missing folder*", "exec: relative folder*", "exec: unknown user status"],
    "A stopped container stays healthy": ["health: stopped"],
    "A paused container stays healthy": ["health: paused"],
    "A health check that cannot start has the exit code 255 instead of -1": ["health: missing program"],
    "Shortened output of a health check does not end with dots": ["health: long output"],
    "inspect does not show the daemon's defaults": ["daemon.json: inspect.ShmSize", "daemon.json: inspect.Ulimits"],
    "inspect lacks the ids of execs, and the process id of one that has ended": ["exec: listed", "exec: ended.Pid"],
    "Messages have other words": ["exec: paused", "links: missing"],
    "Fields of inspect have other values": [
        "inspect: created.Config.WorkingDir", "inspect: options.Mounts./anonymous.Mode",
        "inspect: network.IPAM.Options", "inspect: image.Comment", "inspect: image.Metadata.LastTagTime"],
}
