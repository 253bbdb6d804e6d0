using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Node, service and check operations in transactions. They follow the write rules of registrations.</summary>
internal static class TxnCatalog
{
    /// <returns>The error that fails the transaction, or null.</returns>
    public static string? Apply(StateEdit edit, ulong index, TxnNodeOp op, List<TxnResult> results)
    {
        Node requested = op.Node;
        string name = GoText.Quote(requested.Name);
        ulong? stored = NodeWriter.Find(edit, requested.Name)?.ModifyIndex;
        switch (op.Verb)
        {
            case TxnVerbs.Get:
                return Report(edit, requested, results, missing: $"node {name} doesn't exist");
            case TxnVerbs.Cas when !MaySet(requested.ModifyIndex, stored):
                return $"failed to set node {name}, index is stale";
            case TxnVerbs.Set or TxnVerbs.Cas:
                string? error = NodeWriter.Ensure(edit, index, requested, keepIndexes: false);
                return error is null || IgnoresError(edit, op.Verb) ? Report(edit, requested, results, missing: null) : error;
            case TxnVerbs.DeleteCas when stored != requested.ModifyIndex:
                return $"failed to delete node {name}, index is stale";
            case TxnVerbs.Delete or TxnVerbs.DeleteCas:
                NodeWriter.Delete(edit, index, requested.Name);
                return null;
            default:
                return $"unknown Node verb {GoText.Quote(op.Verb)}";
        }
    }

    public static string? Apply(StateEdit edit, ulong index, TxnServiceOp op, List<TxnResult> results)
    {
        NodeService requested = op.Service;
        string location = $"{GoText.Quote(requested.Id)} on node {GoText.Quote(op.Node)}";
        NodeService? stored = ServiceWriter.Find(edit, op.Node, requested.Id);
        switch (op.Verb)
        {
            case TxnVerbs.Get when stored is null:
                return $"service {location} doesn't exist";
            case TxnVerbs.Get:
                results.Add(new TxnResult { Service = stored });
                return null;
            case TxnVerbs.Cas when !MaySet(requested.ModifyIndex, stored?.ModifyIndex):
                return $"failed to set service {location}, index is stale";
            case TxnVerbs.Set or TxnVerbs.Cas:
                if (ServiceWriter.Ensure(edit, index, op.Node, requested, keepIndexes: false) is { } error)
                    return edit.Rules.IgnoresServiceErrors ? null : error;
                results.Add(new TxnResult { Service = ServiceWriter.Find(edit, op.Node, requested.Id) });
                return null;
            case TxnVerbs.DeleteCas when stored?.ModifyIndex != requested.ModifyIndex:
                return $"failed to delete service {location}, index is stale";
            case TxnVerbs.Delete or TxnVerbs.DeleteCas:
                ServiceWriter.Delete(edit, index, op.Node, requested.Id);
                return null;
            default:
                return $"unknown Service verb {GoText.Quote(op.Verb)}";
        }
    }

    public static string? Apply(StateEdit edit, ulong index, TxnCheckOp op, List<TxnResult> results)
    {
        HealthCheck requested = op.Check;
        if (!CheckWriter.HasKey(requested) && FindLookupError(op.Verb) is { } unkeyed) return unkeyed;
        string location = $"{GoText.Quote(requested.CheckId)} on node {GoText.Quote(requested.Node)}";
        HealthCheck? stored = CheckWriter.Find(edit, requested.Node, requested.CheckId);
        switch (op.Verb)
        {
            case TxnVerbs.Get when stored is null:
                return $"check {location} doesn't exist";
            case TxnVerbs.Get:
                results.Add(new TxnResult { Check = stored });
                return null;
            case TxnVerbs.Cas when !MaySet(requested.ModifyIndex, stored?.ModifyIndex):
                return $"failed to set check {location}, index is stale";
            case TxnVerbs.Set or TxnVerbs.Cas:
                if (CheckWriter.Ensure(edit, index, requested, keepIndexes: false) is { } error)
                    return IgnoresError(edit, op.Verb) ? null : error;
                results.Add(new TxnResult { Check = CheckWriter.Find(edit, requested.Node, requested.CheckId) });
                return null;
            case TxnVerbs.DeleteCas when stored?.ModifyIndex != requested.ModifyIndex:
                return $"failed to delete check {location}, index is stale";
            case TxnVerbs.Delete or TxnVerbs.DeleteCas:
                CheckWriter.Delete(edit, index, requested.Node, requested.CheckId);
                return null;
            default:
                return $"unknown Check verb {GoText.Quote(op.Verb)}";
        }
    }

    private static bool IgnoresError(StateEdit edit, string verb) => verb == TxnVerbs.Cas && edit.Rules.IgnoresCasErrors;

    /// <summary>
    /// Returns the verb's error for a check without a node or ID; null if the verb is unknown or reports the error later.
    /// </summary>
    private static string? FindLookupError(string verb) => verb switch
    {
        TxnVerbs.Get or TxnVerbs.Cas => $"failed check lookup: {CatalogErrors.MissingKey}",
        TxnVerbs.Delete => $"check lookup failed: {CatalogErrors.MissingKey}",
        TxnVerbs.DeleteCas => $"check lookup failed: failed check lookup: {CatalogErrors.MissingKey}",
        _ => null,
    };

    /// <summary>
    /// Evaluates a CAS condition: index 0 requires that the record does not exist, any other index must match the stored one.
    /// </summary>
    private static bool MaySet(ulong requested, ulong? stored) => requested == 0 ? stored is null : stored == requested;

    /// <summary>Adds the stored node to the results, looking it up by ID if one is given.</summary>
    private static string? Report(StateEdit edit, Node requested, List<TxnResult> results, string? missing)
    {
        (Node? node, string? error) = requested.Id.Length > 0
            ? NodeWriter.FindById(edit, requested.Id)
            : (NodeWriter.Find(edit, requested.Name), null);
        if (node is null) return error ?? missing;
        results.Add(new TxnResult { Node = node });
        return null;
    }
}
