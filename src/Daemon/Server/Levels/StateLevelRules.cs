using System.Globalization;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>Decides whether the state level may rise, from one view of the state, the servers and the time. Immutable.</summary>
/// <param name="servers">
/// The whole Raft configuration, because a non-voter or a failed server may apply the log later. The tags are null for a server that is
/// not in the gossip pool.
/// </param>
internal sealed class StateLevelRules(ClusterState state, IReadOnlyList<(string Address, ServerTags? Tags)> servers, DateTimeOffset now)
{
    /// <param name="omitted">Receives the reason for each optional feature that the write goes without.</param>
    public LevelDecision Decide(in LevelRequest request, Action<StateFeature, string> omitted)
    {
        var decision = new LevelDecision(state.Level);
        StateFeature required = request.Required;
        if (required.Level > decision.Level)
        {
            bool isStoredAsIs = required.IsStoredByOlderServers && OlderServers.IsInherited(state, required.Level);
            string? error = isStoredAsIs ? CheckServers(required) : CheckWrite(required, request.IsUnprivileged);
            if (error is not null) return decision with { Error = error };
            if (!isStoredAsIs) decision = new LevelDecision(required.Level, required);
        }

        foreach (StateFeature optional in (ReadOnlySpan<StateFeature>)[request.HasKey ? WriteId.Feature : default, request.Described])
        {
            if (optional.Level <= decision.Level) continue;
            if (CheckOptional(optional, request.IsUnprivileged) is not { } reason)
            {
                decision = new LevelDecision(optional.Level, optional);
                continue;
            }

            omitted(optional, reason);
            if (optional == WriteId.Feature) return new LevelDecision(state.Level, Error: reason);
        }

        return decision;
    }

    /// <summary>
    /// Returns why the level is not raised for a feature that a write can do without, or null. Earlier versions accepted such writes, so
    /// the programs of an inherited cluster may send them without anyone having chosen the feature.
    /// </summary>
    public string? CheckOptional(StateFeature feature, bool isUnprivileged = false) =>
        OlderServers.IsInherited(state, feature.Level)
            ? CheckOperator(feature) ?? FormatError(feature, "which a cluster from Consul or an earlier release does not raise for them")
            : CheckWrite(feature, isUnprivileged);

    /// <summary>Returns why the level cannot be raised for the feature now, or null.</summary>
    public string? Check(StateFeature feature, RaiseCause cause) =>
        cause == RaiseCause.Operator ? CheckOperator(feature) : CheckWrite(feature, isUnprivileged: false);

    /// <summary>
    /// Returns the level to raise to. Level 3 corrects how level 2 is applied, so a cluster that has no earlier release to return to skips
    /// level 2.
    /// </summary>
    public int ChooseLevel(StateFeature feature, RaiseCause cause) =>
        cause == RaiseCause.Write && feature.Level == WriteId.Level && CheckOptional(feature with { Level = WriteId.Level + 1 }) is null
            ? WriteId.Level + 1 : feature.Level;

    /// <summary>Returns the record of older servers, brought up to date with the Raft configuration.</summary>
    public OlderServers UpdateOlderServers()
    {
        OlderServers recorded = OlderServers.Read(state);
        // A server of unknown version may be one of the recorded members.
        if (servers.All(static server => server.Tags is not null)) recorded = recorded.WithMembersReplaced(now);
        return recorded.WithMembers(servers.Select(static server => server.Tags?.Level).OfType<int>());
    }

    private static string FormatError(StateFeature feature, string reason) =>
        $"{feature.Name}{RpcErrors.NeedStateLevel}{feature.Level}, {reason}; "
        + $"an operator can raise it with `consul-fast operator raft raise-level {feature.Level}`";

    private string? CheckWrite(StateFeature feature, bool isUnprivileged)
    {
        if (CheckOperator(feature) is { } error) return error;
        if (isUnprivileged) return FormatError(feature, "which a caller without write permission cannot raise");
        if (OlderServers.Read(state).FindHold(feature.Level, now) is not { } end) return null;
        string time = end.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return FormatError(feature, $"which no write raises before {time}, an hour after an older server was last a member");
    }

    private string? CheckOperator(StateFeature feature) => CheckServers(feature) ?? CheckCaps(feature);

    private string? CheckServers(StateFeature feature)
    {
        string[] old =
        [
            .. servers.Where(server => server.Tags is null || server.Tags.Level < feature.Level)
                .Select(static server => server.Tags?.NameAndVersion ?? $"{server.Address} (unknown version)"),
        ];
        return old.Length == 0 ? null : OutdatedServers.FormatError(feature, old);
    }

    private string? CheckCaps(StateFeature feature)
    {
        string[] capped =
        [
            .. servers.Select(static server => server.Tags).OfType<ServerTags>().Where(tags => tags.LevelCap < feature.Level)
                .Select(static tags => $"{tags.LevelCap} on {tags.Name}").Order(StringComparer.Ordinal),
        ];
        return capped.Length == 0 ? null
            : $"{feature.Name}{RpcErrors.NeedStateLevel}{feature.Level}, but max_state_level is {string.Join(", ", capped)}; "
                + "raise or remove that setting, and reload";
    }
}
