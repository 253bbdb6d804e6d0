using Consul.Fast.Daemon.Server.Acl;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>What copying needs to know of a kind of objects of access control.</summary>
/// <typeparam name="TListed">How the primary lists them.</typeparam>
/// <typeparam name="T">The whole object.</typeparam>
internal abstract class ReplicatedKind<TListed, T>
{
    /// <summary><c>policy</c></summary>
    public abstract string Singular { get; }

    /// <summary><c>policies</c></summary>
    public abstract string Plural { get; }

    /// <summary>The permission that replication needs in the primary datacenter.</summary>
    public virtual string Permission => "acl:read";

    public abstract ListedObject Describe(TListed listed);

    public abstract IEnumerable<ListedObject> Here(AclContext acl);

    /// <summary>Waits for the primary datacenter's next list.</summary>
    public abstract ValueTask<RpcResult<IReadOnlyList<TListed>>> WatchAsync(PrimaryReader primary, CancellationToken cancellation);

    /// <summary>Fetches the complete objects for part of a list.</summary>
    public abstract ValueTask<RpcResult<IReadOnlyList<T>>> FetchAsync(
        PrimaryReader primary, IReadOnlyList<TListed> listed, CancellationToken cancellation);

    /// <summary>About how many bytes it takes in the log.</summary>
    public abstract int SizeOf(T item);

    /// <summary>Objects whose names others are to get, under names that stand in nobody's way. They change with the next command.</summary>
    public virtual IReadOnlyList<T> Aside(AclContext acl, IReadOnlyList<T> changed) => [];

    public abstract ValueTask<string?> StoreAsync(AclContext acl, IReadOnlyList<T> items);

    public abstract ValueTask<string?> DeleteAsync(AclContext acl, IReadOnlyList<string> ids);
}
