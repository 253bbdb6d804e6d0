using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Text;

/// <summary>Error messages for unsupported features of later Consul versions, shared by configuration files, the API and the CLI.</summary>
internal static class Unsupported
{
    public const string OtherCatalog = "The v2 catalog (resources) is not supported. Use the /v1/catalog and /v1/agent endpoints.";
    public const string Partitions = "Partitions are a Consul Enterprise feature";
    public const string OsService = "os_service checks work on Windows only";
    public const string SeveralPorts = "several ports need Consul 1.22; register one service per port";

    /// <summary>Returns the error for a partition name, or null if the name is empty or <c>default</c>.</summary>
    public static string? CheckPartition(string? name) =>
        name is null or "" or "default" ? null : $"{Partitions}: partition {GoText.Quote(name)} does not exist, use \"default\"";
}
