using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>The status with which an importer rejects the content of a resource, in Consul's format.</summary>
internal static class UpsertErrors
{
    public static GrpcStatus Create(string url, string id, string reason) => new(GrpcCode.Internal, FormatPrefix(url, id) + reason);

    /// <summary>Returns the whole message of a status in another format.</summary>
    public static string GetReason(GrpcStatus status, string url, string id) =>
        status.Message.Replace(FormatPrefix(url, id), "", StringComparison.Ordinal);

    private static string FormatPrefix(string url, string id) =>
        $"upsert error, ResourceURL: {GoText.Quote(url)}, ResourceID: {GoText.Quote(id)}: ";
}
