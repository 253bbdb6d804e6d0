using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// ACL objects that have a name as well as an ID: policies and roles. Names are unique per kind, ignoring case. Secondary datacenters
/// replicate these objects.
/// </summary>
/// <inheritdoc cref="AclObjects{T}"/>
internal sealed class NamedAclObjects<T>(
    AclContext acl,
    string kind,
    Func<ClusterState, string, WatchSet?, QueryResult<T?>> find,
    Func<ClusterState, string, WatchSet?, QueryResult<T?>> findByName,
    Func<T, string> getName) : AclObjects<T>(acl, kind, find)
    where T : class, new()
{
    /// <summary>The kind, capitalized for use in error messages.</summary>
    private readonly string _title = char.ToUpperInvariant(kind[0]) + kind[1..];

    /// <summary>Reads an object by ID, or by name if the ID is empty.</summary>
    public ValueTask<RpcResult<T?>> ReadAsync(QueryRequest request, string id, string name) =>
        id.Length > 0 ? ReadAsync(request, id) : Acl.Queries.RunAsync(
            request,
            (Objects: this, Name: name),
            static (ClusterState state, (NamedAclObjects<T> Objects, string Name) a, WatchSet? watches) =>
                a.Objects.ReadNamed(state, a.Name, watches));

    /// <summary>Reads the objects with the given IDs, skipping IDs that do not exist.</summary>
    /// <param name="getIndex">Returns the index that covers all objects of this kind.</param>
    public ValueTask<RpcResult<IReadOnlyList<T>>> ReadManyAsync(
        QueryRequest request, IReadOnlyList<string>? ids, Func<ClusterState, ulong> getIndex) => Acl.Queries.RunAsync(
        request,
        (Objects: this, Ids: ids ?? [], IndexOf: getIndex),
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

    /// <summary>Validates an object's ID and name. Returns an error message, or null if the object can be stored.</summary>
    /// <param name="id">Empty for a new object.</param>
    /// <param name="isName">Whether the name contains only valid characters.</param>
    public string? Check(string id, string name, bool isName)
    {
        if (name.Length == 0) return $"Invalid {_title}: no Name is set";
        if (!isName) return $"Invalid {_title}: invalid Name. Only alphanumeric characters, '-' and '_' are allowed";
        if (id.Length > 0 && UuidText.CheckStrict(id) is not null) return $"{_title} ID invalid UUID";
        bool isTaken = findByName(Acl.State, name, null).Value is not null;
        if (id.Length == 0) return isTaken ? $"Invalid {_title}: A {_title} with Name {GoText.Quote(name)} already exists" : null;
        if (Find(id) is not { } stored) return $"cannot find {Kind} {id}";
        // Changing only the case of the name is not a rename.
        bool renames = !getName(stored).Equals(name, StringComparison.OrdinalIgnoreCase);
        return renames && isTaken ? $"Invalid {_title}: A {Kind} with name {GoText.Quote(name)} already exists" : null;
    }
}
