using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Checks the gossip keyring. A member that lacks a key is cut off as soon as the others encrypt with that key. Reports only counts, never
/// the keys.
/// </summary>
internal static class KeyringExamination
{
    private const string Area = "gossip keys";

    public static async Task RunAsync(ConsulClient client, Diagnosis diagnosis)
    {
        Reply self = await client.GetAsync("/v1/agent/self");
        if (self.TryRead(static root => root.Field("Stats").Field("serf_lan").Text("encrypted"), out string? encrypted, out _)
            && encrypted == "false")
        {
            // Gossip encryption is disabled, so there are no keys to compare.
            diagnosis.Look(Area);
            return;
        }

        Reply reply = await client.GetAsync("/v1/operator/keyring");
        if (!reply.TryRead(static root => root.Items().Select(Read).ToArray(), out Pool[]? pools, out string error))
        {
            bool isClient = InternalMethods.IsKeyringOnClient(error);
            diagnosis.CannotSee(Area, isClient ? "only servers can list the keyring; point -http-addr at a server" : error, "keyring:read");
            return;
        }

        diagnosis.Look(Area);
        foreach (Pool pool in pools)
        {
            string name = pool.IsWan ? "the WAN pool" : $"the {pool.Datacenter} LAN pool";
            foreach (ulong count in pool.Keys.Where(count => count < pool.Members))
            {
                diagnosis.Critical(
                    Area, $"a key is installed on only {count} of {pool.Members} members of {name}; install it on all members or remove it",
                    "consul-fast keyring -list");
            }

            if (pool.PrimaryKeys.Length > 1)
            {
                diagnosis.Warn(
                    Area, $"members of {name} use {pool.PrimaryKeys.Length} different primary keys; complete the key rotation",
                    "consul-fast keyring -use=KEY");
            }
        }
    }

    private static Pool Read(JsonElement item) => new(
        item.Flag("WAN"), item.Text("Datacenter"), item.Number("NumNodes"),
        [.. item.Members("Keys").Select(static key => key.Value.Number())],
        [.. item.Members("PrimaryKeys").Select(static key => key.Value.Number())]);

    private sealed record Pool(bool IsWan, string Datacenter, ulong Members, ulong[] Keys, ulong[] PrimaryKeys);
}
