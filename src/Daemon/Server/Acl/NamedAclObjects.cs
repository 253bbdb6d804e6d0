using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Objects with a name beside their id, which no other of the kind may have in any case: policies and roles. Other datacenters copy
/// them.
/// </summary>
/// <inheritdoc cref="AclObjects{T}"/>
internal sealed class NamedAclObjects<T>(
    AclContext acl,
    string kind,
    Func<ClusterState, string, WatchSet?, QueryResult<T?>> find,
    Func<ClusterState, string, WatchSet?, QueryResult<T?>> findByName,
    Func<T, string> nameOf) : AclObjects<T>(acl, kind, find)
    where T : class, new()
{
    /// <summary>At the beginning of a sentence.</summary>
    private readonly string _title = char.ToUpperInvariant(kind[0]) + kind[1..];

    /// <summary>Answers one object, by its id or else by its name.</summary>
    public ValueTask<RpcResult<T?>> ReadAsync(QueryRequest request, string id, string name) =>
        id.Length > 0 ? ReadAsync(request, id) : Acl.Queries.RunAsync(
            request,
            (Objects: this, Name: name),
            static (ClusterState state, (NamedAclObjects<T> Objects, string Name) a, WatchSet? watches) =>
                a.Objects.ReadNamed(state, a.Name, watches));

    /// <summary>Answers those of the ids that exist.</summary>
    /// <param name="indexOf">Of all objects of the kind.</param>
    public ValueTask<RpcResult<IReadOnlyList<T>>> ReadManyAsync(
        QueryRequest request, IReadOnlyList<string>? ids, Func<ClusterState, ulong> indexOf) => Acl.Queries.RunAsync(
        request,
        (Objects: this, Ids: ids ?? [], IndexOf: indexOf),
        static (ClusterState state, (NamedAclObjects<T> Objects, IReadOnlyList<string> Ids, Func<ClusterState, ulong> IndexOf) a,
            WatchSet? watches) =>
        {
            var found = new List<T>(a.Ids.Count);
            foreach (string id in a.Ids)
            {
                QueryOutcome<T?> one = a.Objects.Read(state, id, watches);
                if (one.Error is { } malformed) return QueryOutcome<IReadOnlyList<T>>.Fail(malformed);
                if (one.Value is { } stored) found.Add(stored);
            }

            return new QueryOutcome<IReadOnlyList<T>>(a.IndexOf(state), found);
        });

    private QueryOutcome<T?> ReadNamed(ClusterState state, string name, WatchSet? watches) => Outcome(findByName(state, name, watches));

    /// <summary>Null, or why no object can be stored under this id and name.</summary>
    /// <param name="id">Empty for a new one.</param>
    /// <param name="isName">The name consists of what names may consist of.</param>
    public string? Check(string id, string name, bool isName)
    {
        if (name.Length == 0) return $"Invalid {_title}: no Name is set";
        if (!isName) return $"Invalid {_title}: invalid Name. Only alphanumeric characters, '-' and '_' are allowed";
        if (id.Length > 0 && UuidText.CheckStrict(id) is not null) return $"{_title} ID invalid UUID";
        bool isTaken = findByName(Acl.State, name, null).Value is not null;
        if (id.Length == 0) return isTaken ? $"Invalid {_title}: A {_title} with Name {GoText.Quote(name)} already exists" : null;
        if (Find(id) is not { } stored) return $"cannot find {Kind} {id}";
        // A name that differs in its case alone is the object's own.
        bool renames = !nameOf(stored).Equals(name, StringComparison.OrdinalIgnoreCase);
        return renames && isTaken ? $"Invalid {_title}: A {Kind} with name {GoText.Quote(name)} already exists" : null;
    }
}
