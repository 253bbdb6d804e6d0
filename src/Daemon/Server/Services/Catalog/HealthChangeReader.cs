using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Reads the changes to a service's instances.</summary>
/// <param name="caller">Must be allowed to read the service under the name in the request.</param>
internal sealed class HealthChangeReader(HealthChangesRequest request, ResolvedToken caller)
    : ChangeReader<HealthChangeSet>(request, caller, caller.Authorizer.ReadsCatalog)
{
    /// <summary>A reply ends with the commit that reaches this number of updates.</summary>
    internal const int ReplyUpdates = 1024;

    private readonly string _service = request.ServiceName;
    private readonly string _peer = request.PeerName;
    private readonly Authorizer _authorizer = caller.Authorizer;
    private readonly bool _hidesCredentials = caller != ResolvedToken.Unchecked;

    protected override bool TryReadChanges(ClusterState state, out HealthChangeSet? changes)
    {
        changes = null;
        if (state.ImportedFrom(_peer).ReadHealthChanges(_service, Position) is not { } found) return false;
        if (found.Exists(RevealsSupersededInstance)) return false;
        Position = Math.Max(Position, state.LastIndex);
        var commits = new List<HealthCommit>();
        int count = 0;
        foreach (HealthCommit commit in found)
        {
            if (count >= ReplyUpdates)
            {
                Position = commit.Index - 1;
                break;
            }

            // Service names are compared without case, but ACL rules with it, so an update can hide or reveal an instance.
            InstanceUpdate[] updates =
            [
                .. commit.Updates.Select(update => new InstanceUpdate(Authorize(update.Before), Authorize(update.After)))
                    .Where(static update => (update.Before ?? update.After) is not null),
            ];
            if (updates.Length > 0) commits.Add(new HealthCommit(commit.Index, updates));
            count += updates.Length;
        }

        if (commits.Count > 0) changes = new() { Index = Position, View = View, Commits = commits };
        return true;
    }

    protected override HealthChangeSet ReadContents(ClusterState state, ulong index) => new()
    {
        Index = index,
        View = View,
        Resync = true,
        Instances =
        [
            .. state.ImportedFrom(_peer).CheckServiceNodes(_service, watches: null).Value.Select(Authorize).OfType<CheckServiceNode>(),
        ],
    };

    protected override HealthChangeSet CreateEmpty(ClusterState state, string view, bool isBehind) =>
        new() { Index = Position, View = view, Behind = isBehind };

    protected override void Watch(WatchSet watches) => ClusterState.WatchHealth(_service, watches, _peer);

    private bool RevealsSupersededInstance(HealthCommit commit) =>
        commit.Index <= PermissionsIndex && commit.Updates.Any(update => Authorize(update.Before) is not null);

    /// <summary>Returns the instance if the caller may read it, and otherwise null.</summary>
    private CheckServiceNode? Authorize(CheckServiceNode? instance)
    {
        if (instance is null) return null;
        if (_authorizer.MayRead(AccessResource.Node, instance.Node.Name)
            && _authorizer.MayRead(AccessResource.Service, instance.Service.Service))
            return _hidesCredentials ? CheckCredentials.Hide(instance) : instance;
        HasHidden = true;
        return null;
    }
}
