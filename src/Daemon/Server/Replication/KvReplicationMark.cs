using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Records which history of the source a rule's local keys came from: the source's lineage, and the index of the latest replicated change.
/// The mark is a system metadata entry, so it survives leader changes and is restored together with the keys.
/// </summary>
internal sealed class KvReplicationMark(KvReplicationRule rule, StateStore store, CommandProposer commands)
{
    /// <summary>Depends on every setting that selects keys, so that a changed rule starts without a mark.</summary>
    private readonly string _key = "kv-replication-" + Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(
            string.Join('\0', rule.Excludes.Prepend(rule.DestinationPrefix).Prepend(rule.Prefix).Prepend(rule.SourceDatacenter)))),
        0, 8);

    private string? Stored => store.Current.SystemMetadata(_key, watches: null);

    /// <summary>Returns the index, or null if there is no mark or it belongs to another lineage.</summary>
    public ulong? Read(string lineage) =>
        Stored?.Split(' ', 2) is [var index, var marked] && marked == lineage ? ulong.Parse(index, CultureInfo.InvariantCulture) : null;

    /// <returns>The error, or null.</returns>
    public ValueTask<string?> WriteAsync(string lineage, ulong index) =>
        Read(lineage) == index ? default : ProposeAsync(SystemMetadataRequest.Upsert, $"{index} {lineage}");

    /// <returns>The error, or null.</returns>
    public ValueTask<string?> ClearAsync() => Stored is null ? default : ProposeAsync(SystemMetadataRequest.Delete, "");

    private async ValueTask<string?> ProposeAsync(string op, string value) =>
        ProposalError.Describe(
            await commands.ProposeAsync(new SystemMetadataRequest { Op = op, Entry = new SystemMetadataEntry(_key, value) }));
}
