using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Checks the gossip keyring. A member that lacks a key is cut off as soon as the others encrypt with that key. Reports only counts, never
/// the keys.
/// </summary>
internal sealed class KeyringDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(AgentInfo? agent)
    {
        if (!diagnosis.IsSelected(Areas.GossipKeys)) return;
        if (agent is { HasGossipKey: false })
        {
            // There are no keys to compare. SecurityDiagnosis reports the missing encryption.
            diagnosis.MarkChecked(Areas.GossipKeys);
            return;
        }

        Reply reply = await client.GetAsync("/v1/operator/keyring");
        if (reply.TryRead(static root => root.Items().Select(Read).ToArray(), out Pool[]? pools, out string error))
        {
            diagnosis.MarkChecked(Areas.GossipKeys);
            foreach (Pool pool in pools) Check(pool);
        }
        else if (InternalMethods.IsKeyringOnClient(error))
        {
            diagnosis.MarkSkipped(Areas.GossipKeys, "only servers can list the keyring; run doctor on a server to compare the keys");
        }
        else if (InternalMethods.IsKeyringIncomplete(error))
        {
            diagnosis.MarkUnknown([Areas.GossipKeys], "some members did not respond; run doctor again when gossip has marked them failed");
        }
        else
        {
            diagnosis.MarkUnknown([Areas.GossipKeys], error, "keyring:read");
        }
    }

    private void Check(Pool pool)
    {
        string name = pool.IsWan ? "the WAN pool" : $"the {pool.Datacenter} LAN pool";
        foreach (ulong count in pool.Keys.Where(count => count < pool.Members))
        {
            diagnosis.AddCritical(
                Areas.GossipKeys,
                $"a key is installed on only {count} of {pool.Members} members of {name}; install it on all members or remove it",
                remedies.FormatForAgent("keyring", "-list"));
        }

        if (pool.PrimaryKeys.Length > 1)
        {
            diagnosis.AddWarning(
                Areas.GossipKeys, $"members of {name} use {pool.PrimaryKeys.Length} different primary keys; complete the key rotation",
                remedies.FormatForAgent("keyring", "-use=KEY"));
        }
    }

    private static Pool Read(JsonElement item) => new(
        item.Flag("WAN"), item.Text("Datacenter"), item.Number("NumNodes"),
        [.. item.Members("Keys").Select(static key => key.Value.Number())],
        [.. item.Members("PrimaryKeys").Select(static key => key.Value.Number())]);

    private sealed record Pool(bool IsWan, string Datacenter, ulong Members, ulong[] Keys, ulong[] PrimaryKeys);
}
