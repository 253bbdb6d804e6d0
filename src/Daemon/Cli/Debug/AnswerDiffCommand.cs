using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary><c>consul debug answer-diff</c>: sends the same queries to two clusters and reports differences in the responses.</summary>
internal sealed class AnswerDiffCommand : ClientCommand
{
    private readonly Flag<long> _limit;
    private readonly Flag<string> _otherToken;
    private readonly Flag<bool> _indexes;
    private readonly Flag<bool> _outputs;
    private readonly Flag<List<string>> _without;

    public AnswerDiffCommand()
        : base(ClientFlagSets.Server)
    {
        _limit = Flags.Int("limit", "Maximum number of differences to show. 0 shows all.", 20);
        _otherToken = Flags.String("other-token", "ACL token for the second cluster, if it differs from the first cluster's.");
        _indexes = Flags.Bool("indexes", "Also compare Raft indexes. They match only between servers of the same cluster.");
        _outputs = Flags.Bool("outputs", "Also compare health check output, which changes over time.");
        _without = Flags.Strings("without-node", "Name of a node to ignore in both clusters. Repeat it for several.");
    }

    public override string Name => "debug answer-diff";

    public override string Synopsis => "Compares the API responses of two clusters";

    protected override string Usage => """
        Usage: consul-fast debug answer-diff [options] ADDRESS ADDRESS

          Queries an agent in each cluster for keys, nodes, services, health, sessions,
          prepared queries, configuration entries and ACLs, and reports the differences.
          Use it to verify a migration between clusters, including to or from Consul.
          The command is read-only. KV values and secrets are compared but not shown.

          Server nodes are ignored, because they differ between clusters. By default, so
          are Raft indexes and health check output.

          The exit code is 0 if all responses match, 1 if they cannot be compared, and 2
          if they differ.

              $ consul-fast debug answer-diff 10.0.0.1:8500 10.1.0.1:8500
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length != 2) return context.Fail($"Two addresses are needed (expected 2 arguments, got {arguments.Length})");
        if (_limit.Value < 0) return context.Fail("Invalid limit: it must not be negative");
        ClientSettings settings = Shared.Resolve(context) with { AddressHint = "" };
        ClientSettings other = settings with { Address = arguments[1] };
        if (_otherToken.Value.Length > 0) other = other with { Token = _otherToken.Value, TokenFile = "" };
        if (!ConsulClient.TryCreate(settings with { Address = arguments[0] }, out ConsulClient? first, out string error))
            return context.Fail(ConnectPrefix + error);
        using (first)
        {
            if (!ConsulClient.TryCreate(other, out ConsulClient? second, out error)) return context.Fail(ConnectPrefix + error);
            using (second) return await CompareAsync(new ComparedCluster(first!), new ComparedCluster(second!), arguments, context);
        }
    }

    private async Task<int> CompareAsync(ComparedCluster first, ComparedCluster second, string[] names, CommandContext context)
    {
        var rules = new ComparisonRules([.. _without.Value], _indexes.Value, _outputs.Value);
        int differences = 0, responses = 0;
        foreach (ComparedCluster reader in (ComparedCluster[])[first, second])
        {
            if (await reader.FindServersAsync(rules) is { } error)
                return context.Fail($"Error reading {(reader == first ? names[0] : names[1])}: {error}");
        }

        foreach (string path in ComparedCluster.Paths.Concat(await ServicePathsAsync(first, second)))
        {
            (ComparedCluster.Response one, ComparedCluster.Response two) = (await first.ReadAsync(path), await second.ReadAsync(path));
            if (one.IsUnknown && two.IsUnknown) continue;
            if ((one.Error ?? two.Error) is { } error)
                return context.Fail($"Error reading {path} of {(one.Error is null ? names[1] : names[0])}: {error}");
            responses++;
            foreach (string difference in ResponseComparison.Find(one.Body, two.Body, rules, names[0], names[1]))
            {
                if (_limit.Value == 0 || differences < _limit.Value) context.Out.WriteLine(TerminalText.Escape($"{path}: {difference}"));
                differences++;
            }
        }

        if (_limit.Value > 0 && differences > _limit.Value) context.Out.WriteLine($"{differences - _limit.Value} more");
        if (differences > 0) return ExitCode.Findings;
        context.Out.WriteLine($"{responses} answers are the same");
        return ExitCode.Success;
    }

    /// <summary>
    /// Returns the health endpoint path of each service in both clusters. A service in only one cluster is already reported as a
    /// difference.
    /// </summary>
    private static async Task<IEnumerable<string>> ServicePathsAsync(ComparedCluster first, ComparedCluster second) =>
        (await first.ServicesAsync()).Intersect(await second.ServicesAsync(), StringComparer.Ordinal)
            .Where(static name => name != "consul").Order(StringComparer.Ordinal)
            .Select(static name => $"/v1/health/service/{QueryText.EscapePath(name)}");
}
