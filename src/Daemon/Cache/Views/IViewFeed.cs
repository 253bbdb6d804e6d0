using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>The source of updates for materialized views. Thread safe.</summary>
internal interface IViewFeed
{
    /// <summary>The server that all views subscribe to; null if there is none, or if the feed does not subscribe.</summary>
    RpcServerAddress? Server => null;

    /// <summary>Keeps a view up to date until the feed ends, and returns the reason. Does not throw.</summary>
    Task<FeedEnd> FollowAsync(ServiceView view, CancellationToken cancellation);

    /// <summary>Reads a view's instances from the leader, without blocking. Does not throw.</summary>
    ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadFromLeaderAsync(ViewKey key, CancellationToken cancellation);
}

/// <summary>The reason a view's feed ended.</summary>
internal enum FeedEndKind
{
    /// <summary>Not an error: the feed resumes immediately on another connection.</summary>
    Moved,

    /// <summary>The server is unreachable or returned an error. The view's data is retained.</summary>
    Lost,

    /// <summary>The view's data is invalid, because ACL permissions or the whole state have changed.</summary>
    Reset,

    /// <summary>The token no longer exists.</summary>
    Rejected,
}

/// <param name="Error">The error for waiting requests; empty if there is none.</param>
internal readonly record struct FeedEnd(FeedEndKind Kind, string Error)
{
    public static readonly FeedEnd Moved = new(FeedEndKind.Moved, "");

    public static FeedEnd Lost(string error) => new(FeedEndKind.Lost, error);

    /// <summary>Classifies a server's error message.</summary>
    public static FeedEnd Create(string error) =>
        new(RpcErrors.IsTokenNotFound(error) ? FeedEndKind.Rejected : FeedEndKind.Lost, error);
}
