using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Replaces the fields of a new catalog row with equal objects that the catalog already holds, because GC pauses grow with the number of
/// objects. The instances of a service usually have the same tags, metadata and checks. The row's content never changes.
/// </summary>
internal static class SharedFields
{
    /// <summary>Returns an equal instance that shares fields with the first instance of its service.</summary>
    public static NodeService Share(StateEdit edit, NodeService service)
    {
        if (FindFirst(edit.ServicesByName, service.Service) is not { } other) return service;
        return service with
        {
            Kind = Prefer(other.Kind, service.Kind),
            Id = Prefer(other.Id, service.Id),
            Service = Prefer(other.Service, service.Service),
            Tags = other.Tags is { } tags && service.Tags?.SequenceEqual(tags) == true ? tags : service.Tags,
            Meta = SortedMap<string>.Same(other.Meta, service.Meta) ? other.Meta : service.Meta,
            Weights = Prefer(other.Weights, service.Weights),
        };
    }

    /// <summary>Returns an equal check that shares fields with its node, its instance and the first check of its service.</summary>
    public static HealthCheck Share(StateEdit edit, HealthCheck check)
    {
        HealthCheck other = FindFirst(edit.ChecksByService, check.ServiceName) ?? check;
        return check with
        {
            Node = Prefer(NodeWriter.Find(edit, check.Node)?.Name, check.Node),
            ServiceId = Prefer(ServiceWriter.Find(edit, check.Node, check.ServiceId)?.Id, check.ServiceId),
            Status = Prefer(CheckStatus.Passing, check.Status),
            CheckId = Prefer(other.CheckId, check.CheckId),
            Name = Prefer(other.Name, check.Name),
            Notes = Prefer(other.Notes, check.Notes),
            Output = Prefer(other.Output, check.Output),
            Type = Prefer(other.Type, check.Type),
            Interval = Prefer(other.Interval, check.Interval),
            Timeout = Prefer(other.Timeout, check.Timeout),
        };
    }

    /// <summary>Returns <paramref name="stored"/> if it equals <paramref name="value"/>, and otherwise the value.</summary>
    private static T Prefer<T>(T? stored, T value)
        where T : class? => stored is not null && stored.Equals(value) ? stored : value;

    private static TRow? FindFirst<TRow>(ByteMapEdit<TRow> byService, string service)
        where TRow : class
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(service);
        ByteMapRange<TRow> rows = byService.WithPrefix(scope.Span);
        return rows.MoveNext() ? rows.CurrentValue : null;
    }
}
