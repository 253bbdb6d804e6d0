namespace Consul.Fast.Net.Metrics;

/// <summary>A name/value pair that distinguishes series of the same metric.</summary>
public readonly record struct MetricLabel(string Name, string Value)
{
    /// <summary>True if the label identifies another cluster member, which may leave permanently.</summary>
    public bool IsMember => Name is "peer_id" or "server";

    /// <summary>Joins the labels into the string used to look up and sort series.</summary>
    public static string Join(IEnumerable<MetricLabel> labels) =>
        string.Concat(labels.Select(static label => $";{label.Name}={label.Value}"));
}
