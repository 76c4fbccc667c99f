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
    "Logs have a size limit by default": ["inspect: created.HostConfig.LogConfig.Config*",
                                          "daemon.json: other log driver.Config*"],
    "A refusal begins with the name of its parameter": ["links: missing"],
    "exec takes a relative folder from the root, as earlier releases of Skein do": ["exec: relative folder*"],
    "The engine has a label that names its load balancer, for constraints": ["daemon.json: info.Labels"],
}
