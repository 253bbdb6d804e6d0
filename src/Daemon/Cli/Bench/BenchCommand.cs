using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary><c>consul bench</c>: measures the throughput, latency and capacity of a cluster of Consul.Fast or Consul.</summary>
internal sealed class BenchCommand : ClientCommand
{
    private readonly BenchFlags _flags;

    public BenchCommand()
        : base(ClientFlagSets.Server) => _flags = new BenchFlags(Flags);

    public override string Name => "bench";

    public override string Synopsis => "Measures a cluster's throughput, latency and capacity";

    protected override string Usage => """
        Usage: consul-fast bench [options]

          Puts a cluster under load, and measures its throughput and latency. -work
          selects the load:

            get, put     read one key, or write keys
            path         read -path
            health, dns  look up a service with 15 instances
            lock         acquire and release locks, with a session per connection
            mixed        read and write keys, look up and register services
            watch        change a key that all connections watch
            clients      simulate client agents on the servers' RPC ports, without gossip

          Test keys, nodes and services are named "bench-" plus a random suffix, and are
          removed afterwards. -cleanup removes those of a run that was killed.

          Without a rate, each connection sends its next request as soon as it receives a
          response. With a rate, requests follow a fixed schedule, as if from many
          clients, and a delayed request's latency is measured from its scheduled time.
          Connections then open on demand, unless -connections sets their number.

          The exit code is 1 if a request failed, the rate was missed, a session was lost,
          or the p99 exceeded -max-p99. With -ramp, it is 1 if the first step failed.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if ((TooMany(arguments, 0) ?? _flags.Validate()) is { } error) return context.Fail(error);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        await using var interrupts = new Interrupts(ProcessSignals.ForEndOrHangup(), context.Cancellation);
        client.Interrupted = interrupts.Token;
        var target = new BenchTarget(client, _flags, Shared.Stale);
        try
        {
            return _flags.IsCleanup ? await RemoveLeftoversAsync(target, context) : await BenchmarkAsync(target, context);
        }
        catch (Exception ex) when (ex is CallFailedException or IOException or SocketException or UnauthorizedAccessException)
        {
            return context.Fail($"Error: {ex.Message}");
        }
        catch (OperationCanceledException)
        {
            return context.Fail(_flags.IsCleanup ? "Error: interrupted" : "Error: interrupted before the benchmark started");
        }
    }

    private static async Task<int> RemoveLeftoversAsync(BenchTarget target, CommandContext context)
    {
        List<(BenchData Data, bool IsRunning)> runs = await ShowAsync(context, BenchData.FindAsync(target), () => "Finding killed runs");
        if (runs.Count == 0)
            context.Out.WriteLine($"Found no benchmark data under /{target.Flags.Prefix}. Use the run's own -prefix and -datacenter.");
        int exit = ExitCode.Success;
        foreach ((BenchData data, bool isRunning) in runs)
        {
            if (isRunning) context.Out.WriteLine($"Skipped {data.Name}, which is still running");
            else if (await RemoveAsync(data, context)) context.Out.WriteLine($"Removed the data of {data.Name}");
            else exit = ExitCode.Error;
        }

        return exit;
    }

    private async Task<int> BenchmarkAsync(BenchTarget target, CommandContext context)
    {
        // Fails for a wrong process ID before anything is written.
        _ = ProcessUsage.Measure(_flags.ProcessIds);
        SourceAddresses.CheckLocal(_flags.Sources);
        if (_flags.Sources.Length > 0 && _flags.Work != "clients" && target.Address.SocketPath is not null)
            return context.Fail("Error: -source-addr needs a TCP address for -http-addr");
        if (Directory.Exists(_flags.Chart)) return context.Fail("Error: -chart must name a file, not a directory");
        if (_flags is { Chart.Length: > 0, Baseline.Length: > 0 } && Path.GetFullPath(_flags.Chart) == Path.GetFullPath(_flags.Baseline))
            return context.Fail("Error: -chart would overwrite the file of -baseline");
        if (Path.GetDirectoryName(_flags.Chart) is { Length: > 0 } folder && !Directory.Exists(folder))
            target.Warn($"the directory {folder} does not exist; create it before the run ends, or the chart is lost");
        var data = new BenchData(target);
        int exit = ExitCode.Error;
        try
        {
            await using Workload workload = Workload.Create(target, data);
            BenchReport? baseline = _flags.Baseline.Length > 0 ? BenchBaseline.Load(_flags.Baseline, workload, target.Warn) : null;
            await workload.PrepareAsync();
            var series = new BenchSeries(target, workload);
            exit = await ReportAsync(await ShowAsync(context, series.ExecuteAsync(), series.DescribeProgress), baseline, context);
        }
        finally
        {
            if (!await RemoveAsync(data, context)) exit = ExitCode.Error;
        }

        return exit;
    }

    private async Task<int> ReportAsync(BenchOutcome outcome, BenchReport? baseline, CommandContext context)
    {
        BenchReport report = BenchJson.CreateReport(outcome);
        context.Out.WriteLine(_flags.IsJson ? BenchJson.Format(report) : BenchText.Format(outcome));
        if (baseline is not null && !_flags.IsJson) context.Out.WriteLine($"\n{BenchBaseline.Compare(report, baseline)}");
        if (_flags.Chart.Length > 0)
            await File.WriteAllTextAsync(_flags.Chart, BenchChart.Draw(outcome, report, baseline), CancellationToken.None);
        if (outcome.Steps.Select(static step => step.Usage.ProcessError).OfType<string>().FirstOrDefault() is { } lost)
            return context.Fail($"Error: a process exited during the run: {lost}");
        return outcome.Problem is { } problem ? context.Fail($"Error: {problem}") : ExitCode.Success;
    }

    private static async Task<bool> RemoveAsync(BenchData data, CommandContext context)
    {
        if (await ShowAsync(context, data.RemoveAsync(), static () => "Removing the test data") is not { } error) return true;
        context.Error.WriteLine($"Failed to remove the data of {data.Name}: {error}");
        context.Error.WriteLine("Run \"bench -cleanup\" later, with the same -prefix and -datacenter.");
        return false;
    }

    /// <summary>Shows progress, and completes the work even if the terminal has been closed.</summary>
    private static async Task<T> ShowAsync<T>(CommandContext context, Task<T> work, Func<string> status)
    {
        await ((Task)context.ShowAsync(work, status)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await work;
    }
}
