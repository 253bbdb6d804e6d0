using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>Where the views learn what changes. Thread safe.</summary>
internal interface IViewFeed
{
    /// <summary>Keeps a view up to date until something ends that. Does not throw.</summary>
    Task<FeedEnd> FollowAsync(ServiceView view, CancellationToken cancellation);

    /// <summary>Reads a view's instances from the leader, without blocking. Does not throw.</summary>
    ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadFromLeaderAsync(ViewKey key, CancellationToken cancellation);
}

/// <summary>Why a view is not kept up to date any more.</summary>
internal enum FeedEndKind
{
    /// <summary>No fault: another connection goes on at once.</summary>
    Moved,

    /// <summary>The server cannot be reached, or failed. What is known stays.</summary>
    Lost,

    /// <summary>What is known does not count any more: rights or the whole state have changed.</summary>
    Reset,

    /// <summary>The token is none any more.</summary>
    Refused,
}

/// <param name="Error">For those who wait; empty without a fault.</param>
internal readonly record struct FeedEnd(FeedEndKind Kind, string Error)
{
    public static readonly FeedEnd Moved = new(FeedEndKind.Moved, "");

    public static FeedEnd Lost(string error) => new(FeedEndKind.Lost, error);

    /// <summary>The end that an error text of a server means.</summary>
    public static FeedEnd Of(string error) =>
        new(error.Contains(RpcErrors.TokenNotFound, StringComparison.Ordinal) ? FeedEndKind.Refused : FeedEndKind.Lost, error);
}
