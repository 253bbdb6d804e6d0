using Consul.Fast.Daemon.Server.Acl;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Describes how to replicate one kind of ACL object.</summary>
/// <typeparam name="TListed">The type of the items in the primary datacenter's list.</typeparam>
/// <typeparam name="T">The type of the complete object.</typeparam>
internal abstract class ReplicatedKind<TListed, T>
{
    /// <summary>The singular name of the kind, such as <c>policy</c>.</summary>
    public abstract string Singular { get; }

    /// <summary>The plural name of the kind, such as <c>policies</c>.</summary>
    public abstract string Plural { get; }

    /// <inheritdoc cref="IReplicator.Name"/>
    public string Name => "acl-" + Plural;

    /// <summary>The permission that replication needs in the primary datacenter.</summary>
    public virtual string Permission => "acl:read";

    public abstract ListedObject Describe(TListed listed);

    /// <summary>Returns an object's ID for the log; never a secret.</summary>
    public abstract string GetId(T item);

    /// <summary>Returns the name of a local object for the log, or else its ID; never a secret.</summary>
    public virtual string GetName(AclContext acl, string id) => id;

    public abstract IEnumerable<ListedObject> Here(AclContext acl);

    /// <summary>Waits for the primary datacenter's next list.</summary>
    public abstract ValueTask<RpcResult<IReadOnlyList<TListed>>> WatchAsync(PrimaryReader primary, CancellationToken cancellation);

    /// <summary>Fetches the complete objects for part of a list.</summary>
    public abstract ValueTask<RpcResult<IReadOnlyList<T>>> FetchAsync(
        PrimaryReader primary, IReadOnlyList<TListed> listed, CancellationToken cancellation);

    /// <summary>Estimates an object's size in the Raft log, in bytes.</summary>
    public abstract int GetSize(T item);

    /// <summary>
    /// Returns temporarily renamed copies of the local objects whose names the changed objects need, to avoid name conflicts. The following
    /// write gives them their final names.
    /// </summary>
    public virtual IReadOnlyList<T> RenameConflicting(AclContext acl, IReadOnlyList<T> changed) => [];

    public abstract ValueTask<string?> StoreAsync(AclContext acl, IReadOnlyList<T> items);

    public abstract ValueTask<string?> DeleteAsync(AclContext acl, IReadOnlyList<string> ids);
}
