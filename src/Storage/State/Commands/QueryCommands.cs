using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Queries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies prepared query commands.</summary>
internal static class QueryCommands
{
    /// <summary>Queries by ID.</summary>
    public static readonly SavedTable<PreparedQuery> Table = new(
        CommandType.PreparedQuery, ("prepared query", "prepared queries"), PreparedQueryCodec.Write, PreparedQueryCodec.Read, Restore,
        static (_, query) => query.Id);

    /// <summary>Named queries, by name.</summary>
    public static readonly DerivedTable<PreparedQuery> ByName = new();

    /// <summary>Templates by name prefix, which may be empty.</summary>
    public static readonly DerivedTable<PreparedQuery> Templates = new();

    /// <summary>Queries tied to a session, by session ID and query ID.</summary>
    public static readonly DerivedTable<PreparedQuery> BySession = new();

    public static readonly RaftCommand<PreparedQueryRequest> Command = new(
        CommandType.PreparedQuery, PreparedQueryRequestCodec.Write, PreparedQueryRequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation(
            "fsm.prepared-query", PreparedQueryRequest.Create, PreparedQueryRequest.Update, PreparedQueryRequest.Delete),
    };

    /// <summary>Restores a query unmodified, without validation.</summary>
    public static void Restore(StateEdit edit, PreparedQuery query)
    {
        Insert(edit, query);
        edit.RaiseIndex(IndexNames.PreparedQueries, query.ModifyIndex);
    }

    public static void DeleteOfSession(StateEdit edit, ulong index, string session)
    {
        List<PreparedQuery>? ending = null;
        foreach (ByteMapEntry<PreparedQuery> row in edit.Rows(BySession).WithPrefix([.. RowKey.FromUuid(session), 0]))
            (ending ??= []).Add(row.Value);
        if (ending is null) return;
        foreach (PreparedQuery query in ending) Remove(edit, index, query);
    }

    private static ApplyError? Apply(StateEdit edit, ulong index, PreparedQueryRequest request)
    {
        edit.Operation = request.Op;
        PreparedQuery query = request.Query ?? new PreparedQuery();
        string? error = request.Op switch
        {
            PreparedQueryRequest.Create or PreparedQueryRequest.Update => Set(edit, index, query),
            PreparedQueryRequest.Delete => Delete(edit, index, query.Id),
            _ => $"Invalid PreparedQuery operation '{request.Op}'",
        };
        return error is null ? null : new ApplyError(error);
    }

    /// <returns>The reason the query cannot be stored, or null.</returns>
    private static string? Set(StateEdit edit, ulong index, PreparedQuery query)
    {
        if (query.Id.Length == 0) return "Missing Query ID";
        if (UuidText.Check(query.Id) is { } malformed) return $"failed prepared query lookup: index error: {malformed}";
        PreparedQuery? stored = edit.Get(Table, RowKey.FromUuid(query.Id));
        if (query.Name.Length > 0 && IsAnother(edit.Get(ByName, RowKey.FromName(query.Name)), stored))
            return $"name '{query.Name}' aliases an existing query name";
        if (query.Name.Length == 0 && query.IsTemplate && IsAnother(edit.Get(Templates, []), stored))
            return "a query template with an empty name already exists";
        // Queries are looked up by ID or name, so a name must not equal an existing query's ID.
        if (UuidText.CheckStrict(query.Name) is null && edit.Get(Table, RowKey.FromUuid(query.Name)) is not null)
            return $"name '{query.Name}' aliases an existing query ID";
        if (query.Session.Length > 0)
        {
            if (UuidText.Check(query.Session) is { } noSession) return $"invalid session: index error: {noSession}";
            if (SessionWriter.Find(edit, query.Session) is null) return $"invalid session {GoText.Quote(query.Session)}";
        }

        if (query.IsTemplate && QueryTemplate.Check(query) is { } error) return $"failed compiling template: {error}";
        Insert(edit, query with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index });
        edit.SetIndex(IndexNames.PreparedQueries, index);
        return null;
    }

    private static bool IsAnother(PreparedQuery? named, PreparedQuery? stored) => named is not null && named.Id != stored?.Id;

    private static void Insert(StateEdit edit, PreparedQuery query)
    {
        byte[] key = RowKey.FromUuid(query.Id);
        if (edit.Get(Table, key) is { } replaced) RemoveOtherRows(edit, replaced);
        edit.Set(Table, key, query);
        if (query.Name.Length > 0) edit.Set(ByName, RowKey.FromName(query.Name), query);
        if (query.IsTemplate) edit.Set(Templates, RowKey.FromName(query.Name), query);
        if (query.Session.Length > 0) edit.Set(BySession, SessionKey(query), query);
    }

    private static string? Delete(StateEdit edit, ulong index, string id)
    {
        if (UuidText.Check(id) is { } malformed)
            return $"failed prepared query delete: failed prepared query lookup: index error: {malformed}";
        if (edit.Get(Table, RowKey.FromUuid(id)) is { } query) Remove(edit, index, query);
        return null;
    }

    private static void Remove(StateEdit edit, ulong index, PreparedQuery query)
    {
        edit.Remove(Table, RowKey.FromUuid(query.Id));
        RemoveOtherRows(edit, query);
        edit.SetIndex(IndexNames.PreparedQueries, index);
    }

    private static void RemoveOtherRows(StateEdit edit, PreparedQuery query)
    {
        if (query.Name.Length > 0) edit.Remove(ByName, RowKey.FromName(query.Name));
        if (query.IsTemplate) edit.Remove(Templates, RowKey.FromName(query.Name));
        if (query.Session.Length > 0) edit.Remove(BySession, SessionKey(query));
    }

    private static byte[] SessionKey(PreparedQuery query) => [.. RowKey.FromUuid(query.Session), 0, .. RowKey.FromUuid(query.Id)];
}
