using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator usage instances</c>: counts services, instances and nodes.</summary>
internal sealed class OperatorUsageInstancesCommand : OperatorCommand
{
    private readonly Flag<bool> _allDatacenters;
    private readonly Flag<bool> _billable;
    private readonly Flag<bool> _connect;

    public OperatorUsageInstancesCommand()
    {
        _allDatacenters = Flags.Bool("all-datacenters", "Include all datacenters that respond.");
        _billable = Flags.Bool("billable", "Show only ordinary service instances and nodes.");
        _connect = Flags.Bool("connect", "Show only the instances in the service mesh.");
    }

    public override string Name => "operator usage instances";

    public override string Synopsis => "Counts services, instances and nodes";

    protected override string Usage => """
        Usage: consul-fast operator usage instances [options]

          Counts the services, instances and nodes in the catalog. "Billable" is
          Consul's term for instances that are neither proxies, gateways nor servers.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } problem) return context.Fail(problem);
        if (_billable.Value && _connect.Value) return context.Fail("Cannot specify both -billable and -connect flags");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync(
            "/v1/operator/usage", new QueryText().AddIf(Shared.Stale, "stale").AddIf(_allDatacenters.Value, "global"));
        if (!reply.TryRead(root => string.Join("\n\n", Sections([.. root.Members("Usage")])), out string? report, out string error))
            return context.Fail($"Error fetching usage information: {error}");
        context.Out.WriteLine(report);
        return ExitCode.Success;
    }

    private IEnumerable<string> Sections(JsonProperty[] datacenters)
    {
        const string Billable = "BillableServiceInstances";
        if (!_connect.Value)
        {
            yield return $"Billable Service Instances Total: {datacenters.Sum(static dc => (decimal)dc.Value.Number(Billable))}"
                + string.Concat(datacenters.Select(static dc => $"\n{dc.Name} Billable Service Instances: {dc.Value.Number(Billable)}"));
            yield return Table(
                "Billable Services", ["Services", "Service instances"], _allDatacenters.Value,
                datacenters.Select(static dc => (string[])[dc.Name, $"{dc.Value.Number("Services")}", $"{dc.Value.Number(Billable)}"]));
            yield return Table(
                "Nodes", ["Count"], showsDatacenter: true,
                datacenters.Select(static dc => (string[])[dc.Name, $"{dc.Value.Number("Nodes")}"]));
        }

        if (_billable.Value) yield break;
        yield return Table("Connect Services", ["Type", "Service instances"], _allDatacenters.Value, datacenters.SelectMany(
            static dc => dc.Value.Members("ConnectServiceInstances"),
            static (dc, kind) => (string[])[dc.Name, kind.Name, $"{kind.Value.Number()}"]));
    }

    /// <param name="rows">The rows, each starting with its datacenter.</param>
    private static string Table(string title, string[] header, bool showsDatacenter, IEnumerable<string[]> rows) =>
        $"{title}\n{TextTable.Columns([.. rows.Prepend(["Datacenter", .. header]).Select(row => showsDatacenter ? row : row[1..])])}";
}
