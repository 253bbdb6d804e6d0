using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Queries;

/// <summary>
/// The limits of prepared query templates. The leader checks them before it proposes a template. The state machine stores a template
/// that exceeds them, since Consul has no such limits; executing that template then fails with an error that names the limit.
/// </summary>
public static class TemplateLimits
{
    /// <summary>The total length of the regular expression and of all strings in the service query.</summary>
    public const int MaxLength = 128 * 1024;

    /// <summary>The total length of the variables and matches that one expansion reads.</summary>
    public const int MaxInsertedLength = 256 * 1024;

    /// <summary>The maximum number of regex matching steps, about 10 ms of work. A typical pattern needs a few hundred steps.</summary>
    public const int MaxMatchSteps = 1_000_000;

    /// <returns>The limit that a template exceeds, or null. Other errors are left to the state machine, as in Consul.</returns>
    public static string? Check(PreparedQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (!query.IsTemplate) return null;
        if (MeasureLength(query) > MaxLength) return $"Template is too long: the limit is {MaxLength} characters";
        return QueryTemplate.TryFillOwnName(query) is { ExceedsLimit: true } error ? error.Message : null;
    }

    private static long MeasureLength(PreparedQuery query)
    {
        ServiceQuery service = query.Service;
        IEnumerable<string> texts =
        [
            query.Template.Regexp, service.Service, service.Near, .. service.Failover.ListedDatacenters, .. service.IgnoreCheckIds ?? [],
            .. service.Tags ?? [], .. GetValues(service.NodeMeta), .. GetValues(service.ServiceMeta),
            .. (service.Failover.Targets ?? []).Select(static each => each.Peer).Append(service.Peer).Where(static p => p != ""),
        ];
        // An empty string has a cost too.
        return texts.Sum(static text => Math.Max(1L, text.Length));

        static IEnumerable<string> GetValues(SortedMap<string>? map) => map?.Select(static pair => pair.Value) ?? [];
    }
}
