using System.Security.Cryptography;
using System.Text;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>
/// The format of <see cref="IChangeSet.View"/>: a hash of the token's permissions if they filter the stream, followed by the ID of the
/// Raft log's history. Agents of earlier releases put any view of hexadecimal digits into event IDs, so it has no separator.
/// </summary>
internal static class ChangeView
{
    private const int PermissionsBytes = 8;

    public static string HashPermissions(string permissionsVersion) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(permissionsVersion)), 0, PermissionsBytes);

    /// <param name="permissions">Empty if the token may read everything that the stream selects.</param>
    /// <param name="history">Empty unless the request sets <see cref="ChangesRequest.TracksHistory"/>.</param>
    public static string Create(string permissions, string history) =>
        permissions + history is { Length: > 0 } view ? view : IChangeSet.FullView;

    /// <summary>Returns whether permissions filter the stream. A history ID alone is shorter than their hash.</summary>
    public static bool IsFiltered(string view) => view.Length >= 2 * PermissionsBytes;
}
