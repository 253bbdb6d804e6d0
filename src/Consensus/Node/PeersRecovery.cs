using System.Text.Json;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Manual recovery from quorum loss. A <c>peers.json</c> file next to the Raft data lists the remaining servers. On the next start, the
/// whole log is treated as committed and those servers become the configuration.
/// </summary>
public static class PeersRecovery
{
    private const string ExplanationFile = "peers.info";
    private const string Explanation =
        """
        As of Consul 0.7.0, the peers.json file is only used for recovery
        after an outage. The format of this file depends on what the server has
        configured for its Raft protocol version. Please see the agent configuration
        page at https://www.consul.io/docs/agent/options.html#_raft_protocol for more
        details about this parameter.

        For Raft protocol version 3 and later, this should be formatted as a JSON
        array containing the node ID, address:port, and suffrage information of each
        Consul server in the cluster, like this:

        [
          {
            "id": "adf4238a-882b-9ddc-4a9d-5b6758e4159e",
            "address": "10.1.0.1:8300",
            "non_voter": false
          }
        ]
        """;

    /// <summary>
    /// Returns the servers listed in <c>peers.json</c>, or null if there is nothing to recover. The first start in a directory only writes
    /// <c>peers.info</c>; a <c>peers.json</c> that predates it has a legacy format and is deleted without being read.
    /// </summary>
    /// <exception cref="InvalidDataException">The file does not hold a valid configuration.</exception>
    internal static ClusterConfiguration? Read(string directory)
    {
        string peers = Path.Combine(directory, "peers.json");
        string note = Path.Combine(directory, ExplanationFile);
        if (!File.Exists(note))
        {
            PlatformFiles.CreateDirectory(directory);
            PlatformFiles.WriteAllText(note, Explanation);
            File.Delete(peers);
            return null;
        }

        return File.Exists(peers) ? ReadFile(peers) : null;
    }

    /// <summary>Returns the servers that a <c>peers.json</c> file lists, and changes nothing.</summary>
    /// <exception cref="InvalidDataException">The file does not hold a valid configuration.</exception>
    public static ClusterConfiguration ReadFile(string peers)
    {
        ClusterConfiguration configuration = Parse(peers);
        return ConfigurationRules.Validate(configuration) is { } error ? throw Damage(peers, error) : configuration;
    }

    /// <summary>Removes <c>peers.json</c> durably. If it reappeared after a power failure, the recovery would run again.</summary>
    internal static void Finish(string directory)
    {
        File.Delete(Path.Combine(directory, "peers.json"));
        DiskSync.SyncDirectory(directory);
    }

    /// <summary>Writes the recovered state as a snapshot at the end of the log, with the new configuration.</summary>
    /// <exception cref="InvalidDataException">There is no state to recover.</exception>
    internal static async Task<RecoveredState> RunAsync(
        RecoveredState state, ClusterConfiguration configuration, ILogStore log, ISnapshotStore snapshots, IStateMachine machine,
            ILogger logger)
    {
        if (state.LastIndex == 0 && state.HardState.Term == 0)
        {
            throw new InvalidDataException("refused to recover cluster with no initial state, this is probably an operator error");
        }

        ulong term = state.SnapshotTerm;
        for (ulong index = state.SnapshotIndex + 1; index <= state.LastIndex; index++)
        {
            if (!log.TryRead(index, out LogEntry entry)) throw new InvalidDataException($"log entry {index} is missing");
            term = entry.Term;
            if (entry.Type == EntryType.Command) machine.Apply([entry], new object?[1]);
        }

        machine.MarkRecovery(state.LastIndex);
        ISnapshotSink sink = snapshots.Create(state.LastIndex, term, configuration, configurationIndex: 1);
        await using (sink.ConfigureAwait(false))
        {
            machine.Capture().WriteTo(sink.Stream, CancellationToken.None);
            await sink.CommitAsync().ConfigureAwait(false);
        }

        HardState hardState = state.HardState with { IsUnproven = false };
        log.Reset();
        log.SetHardState(hardState);
        log.Sync();
        Log.PeersRecovered(logger, state.LastIndex, RaftLoop.Describe(configuration));
        ConfigurationPoint point = new(configuration, 1);
        return new RecoveredState(
            hardState, state.LastIndex, term, point, state.LastIndex + 1, state.LastIndex, TermSpans.Empty, point, point);
    }

    private static ClusterConfiguration Parse(string peers)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(TextFile.Read(peers));
            List<RaftServer> servers = [];
            foreach (JsonElement peer in document.RootElement.EnumerateArray())
            {
                bool nonVoter = Field(peer, "non_voter") is { } value && value.GetBoolean();
                servers.Add(new RaftServer(nonVoter ? Suffrage.NonVoter : Suffrage.Voter, Text(peer, "id"), Text(peer, "address")));
            }

            return new ClusterConfiguration(servers);
        }
        catch (JsonException e)
        {
            throw Damage(peers, $"line {e.LineNumber + 1}, column {e.BytePositionInLine + 1}: invalid JSON");
        }
        catch (IOException ex)
        {
            throw Damage(peers, ex.Message);
        }
        catch (InvalidOperationException)
        {
            throw Damage(peers, $"expected an array of servers, as described in {ExplanationFile}");
        }
    }

    private static InvalidDataException Damage(string peers, string error) =>
        new($"recovery failed to parse peers.json: {error} (file {peers})");

    private static string Text(JsonElement peer, string name) =>
        Field(peer, name)?.GetString() ?? "";

    /// <summary>Looks up a field as Consul does: names are case-insensitive, the last duplicate wins, and null is ignored.</summary>
    private static JsonElement? Field(JsonElement peer, string name)
    {
        JsonElement? found = null;
        foreach (JsonProperty field in peer.EnumerateObject())
        {
            bool isMeant = field.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && field.Value.ValueKind != JsonValueKind.Null;
            if (isMeant) found = field.Value;
        }

        return found;
    }
}
