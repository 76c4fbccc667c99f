"""What the mock offers: images, and instance types by zone."""
from ecs_request import Action, Json, Query

STOCK = {"cn-hangzhou-b": {"ecs.n4.small": "Available", "ecs.g7.large": "Available"},
         "cn-hangzhou-h": {"ecs.n4.small": "SoldOut", "ecs.g7.large": "Available", "ecs.c7.large": "Available"}}
IMAGES = [("ubuntu_16_0402_64_20G_alibase_20171227.vhd", "2017-12-27T00:00:00Z"),
          ("debian_12_4_x64_20G_alibase_20240111.vhd", "2024-01-11T00:00:00Z"),
          ("debian_12_9_x64_20G_alibase_20250113.vhd", "2025-01-13T00:00:00Z"),
          ("debian_11_9_x64_20G_alibase_20250614.vhd", "2025-06-14T00:00:00Z")]


def takes(instance_type: str, disk_category: str) -> bool:
    """The seventh generation has ESSD only."""
    return disk_category in (("", "cloud_essd") if "7." in instance_type else ("", "cloud_ssd", "cloud_efficiency"))


def actions() -> dict[str, Action]:
    return {"DescribeImages": list_images, "DescribeAvailableResource": list_types}


def list_images(query: Query) -> Json:
    images = [{"ImageId": key, "CreationTime": time} for key, time in IMAGES if query.get("ImageId") in ("", key)]
    return query.page(("Images", "Image"), images)


def list_types(query: Query) -> Json:
    wanted, zones = query.get("InstanceType"), []
    disks = (query.get("SystemDiskCategory"), query.get("DataDiskCategory"))
    for zone, types in STOCK.items() if query.is_older or query.get("NetworkCategory") != "classic" else ():
        supported = [{"Value": name, "Status": status} for name, status in types.items()
                     if wanted in ("", name) and all(takes(name, disk) for disk in disks)]
        if query.get("ZoneId") in ("", zone) and supported:
            resource = {"Type": "InstanceType", "SupportedResources": {"SupportedResource": supported}}
            zones.append({"ZoneId": zone, "Status": "Available",
                          "AvailableResources": {"AvailableResource": [resource]}})
    return {"AvailableZones": {"AvailableZone": zones}}
