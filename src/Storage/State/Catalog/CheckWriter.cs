using System.Text;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Writes and deletes health checks.</summary>
internal static class CheckWriter
{
    /// <summary>The checks whose status is not <c>passing</c>, with the same keys as in the table of all checks.</summary>
    public static readonly DerivedTable<HealthCheck> Unhealthy = new();

    /// <summary>Returns whether a check has the node and check ID required for lookups and writes.</summary>
    public static bool HasKey(HealthCheck check) => check.Node.Length > 0 && check.CheckId.Length > 0;

    public static HealthCheck? Find(StateEdit edit, string node, string checkId)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, node, checkId);
        return edit.Checks.Get(key.Span);
    }

    public static List<HealthCheck> OnNode(StateEdit edit, string node)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node);
        return ToList(edit.Checks.WithPrefix(scope.Span));
    }

    public static List<HealthCheck> ForInstance(StateEdit edit, string node, string serviceId)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(node);
        scope.AddScope(serviceId);
        return ToList(edit.ChecksByInstance.WithPrefix(scope.Span));
    }

    /// <summary>
    /// Inserts or updates a check. A critical check invalidates the sessions that depend on it, even if the check is unchanged.
    /// </summary>
    /// <returns>The reason nothing was written, or null.</returns>
    public static string? Ensure(StateEdit edit, ulong index, HealthCheck check, bool keepIndexes)
    {
        if (!HasKey(check)) return $"failed health check lookup: {CatalogErrors.MissingKey}";
        if (check.Status.Length == 0) check = check with { Status = CheckStatus.Critical };
        if (!NodeWriter.Exists(edit, check.Node)) return CatalogErrors.MissingNode;
        HealthCheck? existing = Find(edit, check.Node, check.CheckId);
        bool changed;
        if (check.ServiceId.Length > 0)
        {
            if (ServiceWriter.Find(edit, check.Node, check.ServiceId) is not { } service) return CatalogErrors.MissingService;
            check = check with { ServiceName = service.Service, ServiceTags = service.Tags };
            changed = Differs(existing, check);
            if (changed) edit.RaiseService(service.Service, service.Kind, index);
        }
        else
        {
            changed = Differs(existing, check);
            if (changed) NodeWriter.RaiseServices(edit, index, check.Node);
        }

        if (check.Status == CheckStatus.Critical) SessionWriter.InvalidateByCheck(edit, index, check.Node, check.CheckId);
        if (!changed) return null;
        if (!keepIndexes) check = check with { CreateIndex = existing?.CreateIndex ?? index, ModifyIndex = index };
        if (existing is not null) Detach(edit, existing, check);
        if (existing?.Status != check.Status) ReportState(edit, existing);
        ReportState(edit, check);
        Insert(edit, SharedFields.Share(edit, check));
        edit.SetIndex(IndexNames.Checks, index);
        return null;
    }

    /// <summary>Deletes a check and invalidates the sessions that depend on it. A missing check is not an error.</summary>
    public static void Delete(StateEdit edit, ulong index, string node, string checkId)
    {
        if (Find(edit, node, checkId) is not { } check) return;
        if (check.ServiceId.Length > 0)
        {
            edit.RaiseServiceName(check.ServiceName, index);
            if (ServiceWriter.Find(edit, check.Node, check.ServiceId) is { } service)
            {
                edit.RaiseKind(service.Kind, index);
                // The check still has the name from before its instance was renamed.
                if (service.Service != check.ServiceName) edit.ReportRemoval(service);
            }
        }
        else
        {
            NodeWriter.RaiseServices(edit, index, check.Node);
            edit.RaiseIndex(IndexNames.Services, index);
        }

        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, node, checkId);
        byte[] row = key.ToArray();
        edit.Checks.Remove(row);
        if (IsUnhealthy(check)) edit.Rows(Unhealthy).Remove(row);
        edit.Changes.Add(WatchTable.Checks, row);
        edit.RecordCatalogChange(CatalogTable.Checks, node, row, check);
        ReportState(edit, check);
        RemoveSecondary(edit, check);
        edit.SetIndex(IndexNames.Checks, index);
        SessionWriter.InvalidateByCheck(edit, index, node, checkId);
    }

    /// <summary>A different type alone is not a change, unless it decides whether the check follows a session.</summary>
    private static bool Differs(HealthCheck? existing, HealthCheck check) =>
        existing is null || !RecordEquality.Same(existing, check) || existing.FollowsSession != check.FollowsSession;

    private static bool IsUnhealthy(HealthCheck? check) => check is { Status: not CheckStatus.Passing };

    private static void ReportState(StateEdit edit, HealthCheck? check)
    {
        if (check is not null) edit.Changes.Add(WatchTable.CheckStates, Encoding.UTF8.GetBytes(check.Status.ToLowerInvariant()));
    }

    private static void Insert(StateEdit edit, HealthCheck check)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddKey(ref key, check.Node, check.CheckId);
        byte[] row = key.ToArray();
        HealthCheck? replaced = edit.Checks.Get(row);
        edit.RecordCatalogChange(CatalogTable.Checks, check.Node, row, replaced);
        edit.Checks.Set(row, check);
        if (IsUnhealthy(check)) edit.Rows(Unhealthy).Set(row, check);
        else if (IsUnhealthy(replaced)) edit.Rows(Unhealthy).Remove(row);
        SessionChecks.Add(edit, check);
        edit.Changes.Add(WatchTable.Checks, row);
        key.Clear();
        AddInstanceKey(ref key, check);
        edit.ChecksByInstance.Set(key.ToArray(), check);
        if (check.ServiceName.Length == 0) return;
        key.Clear();
        AddServiceKey(ref key, check);
        edit.ChecksByService.Set(key.ToArray(), check);
        edit.ReportService(WatchTable.ServiceChecks, check.ServiceName);
    }

    /// <summary>Unlinks a check's old version, and reports it as removed from the services that it leaves.</summary>
    private static void Detach(StateEdit edit, HealthCheck existing, HealthCheck replacement)
    {
        RemoveSecondary(edit, existing);
        if (existing.ServiceName.Length > 0 && existing.ServiceName != replacement.ServiceName) edit.ReportRemoval(existing.ServiceName);
        if (existing.ServiceId.Equals(replacement.ServiceId, StringComparison.OrdinalIgnoreCase)) return;
        if (existing.ServiceId.Length == 0) ServiceWriter.OnNode(edit, existing.Node).ForEach(edit.ReportRemoval);
        else if (ServiceWriter.Find(edit, existing.Node, existing.ServiceId) is { } service) edit.ReportRemoval(service);
    }

    private static void RemoveSecondary(StateEdit edit, HealthCheck check)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        AddInstanceKey(ref key, check);
        edit.ChecksByInstance.Remove(key.Span);
        SessionChecks.Remove(edit, check);
        if (check.ServiceName.Length == 0) return;
        key.Clear();
        AddServiceKey(ref key, check);
        edit.ChecksByService.Remove(key.Span);
        edit.ReportService(WatchTable.ServiceChecks, check.ServiceName);
    }

    private static List<HealthCheck> ToList(ByteMapRange<HealthCheck> range)
    {
        var checks = new List<HealthCheck>();
        foreach (ByteMapEntry<HealthCheck> entry in range) checks.Add(entry.Value);
        return checks;
    }

    private static void AddKey(ref KeyBuilder key, string node, string checkId)
    {
        key.AddScope(node);
        key.AddLower(checkId);
    }

    private static void AddInstanceKey(ref KeyBuilder key, HealthCheck check)
    {
        key.AddScope(check.Node);
        key.AddScope(check.ServiceId);
        key.AddLower(check.CheckId);
    }

    private static void AddServiceKey(ref KeyBuilder key, HealthCheck check)
    {
        key.AddScope(check.ServiceName);
        AddKey(ref key, check.Node, check.CheckId);
    }
}
