using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Records command apply times by type and operation, under Consul's metric names. Used only by the apply loop.</summary>
internal sealed class ApplyTimings(IMetrics metrics)
{
    private readonly Dictionary<CommandType, Dictionary<string, IMetricSeries>> _series = StateSchema.Commands.ToDictionary(
        static command => command.Type,
        command => command.Metrics.ToDictionary(static metric => metric.Operation, metric => metric.CreateSeries(metrics)));

    /// <param name="operation">The operation, for types that have several. Unknown operations are not recorded.</param>
    public void Record(CommandType type, string operation, long startTimestamp) =>
        _series[type].GetValueOrDefault(operation)?.RecordSince(startTimestamp);
}

/// <summary>A series of apply times.</summary>
/// <param name="Label">The value of the <c>op</c> label; null for none.</param>
/// <param name="Operation">The <see cref="StateEdit.Operation"/> of the commands that the series records.</param>
internal sealed record ApplyMetric(string Name, string? Label = null, string Operation = "")
{
    /// <summary>Returns one series for each operation, labeled with the operation.</summary>
    public static ApplyMetric[] PerOperation(string name, params string[] operations) =>
        [.. operations.Select(operation => new ApplyMetric(name, operation, operation))];

    public IMetricSeries CreateSeries(IMetrics metrics) =>
        Label is null ? metrics.Series(MetricKind.Sample, Name) : metrics.Series(MetricKind.Sample, Name, new MetricLabel("op", Label));
}
