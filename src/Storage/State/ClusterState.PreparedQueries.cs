using Consul.Fast.Storage.Queries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of prepared queries.</summary>
public sealed partial class ClusterState
{
    public QueryResult<PreparedQuery?> PreparedQuery(string id, WatchSet? watches) =>
        new(IndexOf(IndexNames.PreparedQueries), Row(QueryCommands.Table, RowKey.FromUuid(id), watches));

    /// <summary>Returns all prepared queries, ordered by ID.</summary>
    public QueryResult<IReadOnlyList<PreparedQuery>> PreparedQueries(WatchSet? watches) =>
        new(IndexOf(IndexNames.PreparedQueries), Rows(QueryCommands.Table, [], watches));

    /// <summary>
    /// Resolves a query by ID, then by exact name, then by the template with the longest matching prefix. Templates are returned rendered.
    /// Returns null if nothing matches.
    /// </summary>
    /// <param name="segment">The network segment of the caller, for templates.</param>
    /// <param name="error">The resolution error, or empty.</param>
    public PreparedQuery? ResolvePreparedQuery(string idOrName, string segment, out string error)
    {
        error = idOrName.Length == 0 ? "Missing Query ID" : "";
        if (error.Length > 0) return null;
        if (UuidText.CheckStrict(idOrName) is null && Row(QueryCommands.Table, RowKey.FromUuid(idOrName), null) is { } identified)
        {
            if (!identified.IsTemplate) return identified;
            error = "prepared query templates can only be resolved up by name, not by ID";
            return null;
        }

        byte[] name = RowKey.FromName(idOrName);
        PreparedQuery? found = Row(QueryCommands.ByName, name, null) ?? LongestTemplate(name);
        if (found is not { IsTemplate: true }) return found;
        try
        {
            return QueryTemplate.Fill(found, idOrName, segment);
        }
        catch (HilException ex)
        {
            error = ex.Message;
            return null;
        }
    }

    private PreparedQuery? LongestTemplate(ReadOnlySpan<byte> name)
    {
        ByteMap<PreparedQuery> templates = Tables.Generic.Get(QueryCommands.Templates);
        if (templates.Count == 0) return null;
        for (int length = name.Length; length >= 0; length--)
        {
            if (templates.TryGet(name[..length], out PreparedQuery? template)) return template;
        }

        return null;
    }
}
