using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>One request's position in a change log, and the part of the log that its token may read. Not thread safe.</summary>
/// <param name="readsAll">Whether the caller may read everything that the request selects.</param>
internal abstract class ChangeReader<TSet>(ChangesRequest request, ResolvedToken caller, bool readsAll)
    where TSet : class, IChangeSet
{
    private readonly string _permissions = readsAll ? "" : ChangeView.HashPermissions(caller.PermissionsVersion);

    /// <summary>The index up to which the caller has every change that it may read.</summary>
    public ulong Position { get; protected set; } = request.MinQueryIndex;

    /// <summary>Whether ACLs have hidden a row or a change.</summary>
    public bool HasHidden { get; protected set; }

    /// <inheritdoc cref="ResolvedToken.PermissionsIndex"/>
    protected ulong PermissionsIndex { get; } = caller.PermissionsIndex;

    /// <summary>The view in the state that was read last.</summary>
    protected string View { get; private set; } = "";

    /// <summary>Returns the changes after the position, a resync if there would be a gap, or null if nothing has changed.</summary>
    public TSet? Read(ClusterState state)
    {
        string previous = View.Length > 0 ? View : request.View;
        View = CreateView(state);
        return request.MinQueryIndex >= state.LastRestoreIndex(watches: null) && ContinuesView(previous, state)
            && TryReadChanges(state, out TSet? changes) ? changes : Resync(state, Position);
    }

    /// <summary>Returns the full contents.</summary>
    /// <param name="applied">An index that the server is known to have applied, below which the reply's index must not fall.</param>
    public TSet Resync(ClusterState state, ulong applied)
    {
        View = CreateView(state);
        return ReadContents(state, Math.Max(Math.Max(state.LastIndex, applied), 1));
    }

    /// <summary>Returns the reply for a wait that ended without a change.</summary>
    /// <param name="isBehind">A server that is behind has not compared the views, so the caller keeps its own.</param>
    public TSet Unchanged(ClusterState state, bool isBehind) => CreateEmpty(state, isBehind ? request.View : View, isBehind);

    /// <summary>Returns the topics whose change ends a wait: the selected rows, the restore marker and the history.</summary>
    public WatchSet CreateWatches(ClusterState state)
    {
        var watches = new WatchSet();
        Watch(watches);
        state.LastRestoreIndex(watches);
        state.HistoryId(watches);
        return watches;
    }

    /// <summary>Skips the commands that were applied during a wait, so that writes to other rows cannot cause a resync.</summary>
    public void Skip(WaitProgress progress) => Position = Math.Max(Position, progress.UnchangedThrough);

    /// <summary>
    /// Reads the changes after the position, and advances it. Returns false if the log no longer has all of them, or if they would reveal
    /// a superseded value from before <see cref="PermissionsIndex"/>.
    /// </summary>
    /// <param name="changes">Null if nothing that the caller may read has changed.</param>
    protected abstract bool TryReadChanges(ClusterState state, out TSet? changes);

    protected abstract TSet ReadContents(ClusterState state, ulong index);

    protected abstract TSet CreateEmpty(ClusterState state, string view, bool isBehind);

    protected abstract void Watch(WatchSet watches);

    private string CreateView(ClusterState state) =>
        ChangeView.Create(_permissions, request.TracksHistory ? state.HistoryId(watches: null) : "");

    /// <summary>
    /// The previous view may have a history although the request tracks none. A view without one, as from <c>?index=</c> alone, is valid as
    /// long as the cluster has had only one history.
    /// </summary>
    private bool ContinuesView(string previous, ClusterState state) => previous.Length == 0 || previous == View
        || previous == ChangeView.Create(_permissions, state.HistoryId(watches: null))
        || (previous == ChangeView.Create(_permissions, history: "") && !state.HasDiscardedCommits);
}
