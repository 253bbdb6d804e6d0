using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Text;

/// <summary>Error messages for unsupported features of later Consul versions, shared by configuration files, the API and the CLI.</summary>
internal static class Unsupported
{
    public const string OtherCatalog = "The v2 catalog (resources) is not supported. Use the /v1/catalog and /v1/agent endpoints.";
    public const string Partitions = "Partitions are a Consul Enterprise feature";
    public const string OsService = "os_service checks work on Windows only";
    public const string VirtualIpRange = "240.0.0.0/4";
    public const string OtherVirtualIps = $"not supported: virtual IPs are always in {VirtualIpRange}";
    public const string Enterprise = "it is a Consul Enterprise feature";

    /// <summary>Returns the error for a partition name, or null if the name is empty or <c>default</c>.</summary>
    public static string? CheckPartition(string? name) =>
        name is null or "" or "default" ? null : $"{Partitions}: partition {GoText.Quote(name)} does not exist, use \"default\"";
}
