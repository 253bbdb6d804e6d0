using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Looks up one config entry in the primary datacenter. A list silently omits the entries that the token cannot read, so a list never
/// proves that an entry was deleted. A read of one entry checks the permission and the entry's existence in the same RPC.
/// </summary>
internal static class ConfigEntryLookup
{
    /// <returns>The entry or an error; neither if the primary datacenter's leader has no such entry.</returns>
    public static async ValueTask<(IConfigEntry? Entry, ReplicationError? Error)> FindAsync(
        PrimaryReader primary, string kind, string name, CancellationToken cancellation)
    {
        RpcResult<IConfigEntry?> found = await primary.ReadAsync(
            ConfigEntryMethods.Get, new ConfigEntryQuery { Kind = kind, Name = name, Cancellation = cancellation });
        if (found.Error is not { } error) return (found.Value, null);
        string action = $"cannot verify that {kind} {GoText.Quote(name)} was deleted in the primary datacenter";
        return (null, ReplicationError.FromRpc(action, ConfigEntryAuthorization.DescribeRead(kind), error));
    }

    /// <summary>Checks whether the token can read the entries of services that no ACL rule names.</summary>
    /// <returns>Null if it can.</returns>
    public static async ValueTask<ReplicationError?> CheckPermissionsAsync(PrimaryReader primary, CancellationToken cancellation)
    {
        foreach (string kind in new[] { ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ServiceIntentions })
        {
            var request = new ConfigEntryQuery
            {
                Kind = kind,
                Name = "replication-permission-check",
                AllowStale = true,
                Cancellation = cancellation,
            };
            if ((await primary.ReadAsync(ConfigEntryMethods.Get, request)).Error is { } error)
                return ReplicationError.FromRpc("config entries may be missing", ConfigEntryAuthorization.DescribeRead(kind), error);
        }

        return null;
    }
}
