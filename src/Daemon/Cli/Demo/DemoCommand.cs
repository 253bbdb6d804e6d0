using System.Diagnostics;
using System.Threading.Channels;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Runs federated datacenters on this host until it is interrupted.</summary>
internal sealed class DemoCommand : DemoFlagCommand
{
    private const int DatacentersMax = 5, ServersMax = 7, ClientsMax = 20;

    private readonly Flag<long> _datacenters;
    private readonly Flag<long> _servers;
    private readonly Flag<long> _clients;

    public DemoCommand()
        : base($"Gives each agent {DemoLayout.PortsPerAgent} consecutive ports from this number on, and uses no default port. "
            + $"Otherwise, the agents after the first have ports above {DemoLayout.DefaultBasePort}.")
    {
        _datacenters = Flags.Int("datacenters", $"The number of datacenters, at most {DatacentersMax}.", 2);
        _servers = Flags.Int("servers", $"The number of servers in each datacenter, at most {ServersMax}.", 3);
        _clients = Flags.Int("clients", $"The number of client agents in each datacenter, at most {ClientsMax}.", 1);
    }

    public override string Name => "demo";

    public override string Synopsis => "Runs a temporary cluster with sample data on this host";

    protected override string Usage => """
        Usage: consul-fast demo [options]

          Runs federated datacenters with sample data, and reports their elections and
          failures. Each agent is a process on 127.0.0.1, without ACLs or TLS, and
          ignores your CONSUL_* variables. The first agent has the default ports.
          Ctrl-C removes all processes and files.

              $ consul-fast demo
              $ consul-fast demo -datacenters=1 -servers=5 -clients=3

          To control the agents, type status, kill NAME, stop NAME or start NAME into
          the demo, or run these as subcommands in another terminal:

              $ consul-fast demo kill leader
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0)
        {
            IEnumerable<string> subcommands = DemoControlCommand.CreateAll().Select(static command => command.Name);
            return FailWithHelp(context, subcommands.Contains($"demo {arguments[0]}")
                ? $"Flags must come after \"demo {arguments[0]}\"" : CommandDispatcher.Unknown("demo ", arguments[0], subcommands));
        }

        DemoLayout layout = ReadLayout();
        foreach (DemoNode node in layout.Nodes) DemoPortCheck.Verify(node);
        await using var interrupts = new Interrupts(ProcessSignals.ForEndOrHangup(), context.Cancellation);
        try
        {
            await RunAsync(layout, context, interrupts.Token);
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            context.Out.WriteLine("\nStopped all agents and removed their files.");
        }

        return ExitCode.Success;
    }

    private DemoLayout ReadLayout()
    {
        int datacenters = ReadInRange(_datacenters, 1, DatacentersMax);
        int servers = ReadInRange(_servers, 1, ServersMax);
        int clients = ReadInRange(_clients, 0, ClientsMax);
        return new DemoLayout(datacenters, servers, clients, ReadBasePort(datacenters * (servers + clients)));
    }

    /// <summary>Runs until it is canceled or fails. Events are queued, so that those of the shutdown are never printed.</summary>
    private static async Task RunAsync(DemoLayout layout, CommandContext context, CancellationToken cancellation)
    {
        long startedAt = Stopwatch.GetTimestamp();
        var output = Channel.CreateUnbounded<string>();
        using var port = new DemoControlPort(DemoLayout.GetControlPort(layout.BasePort));
        await using var cluster = new DemoCluster(layout, Report);
        var control = new DemoControl(cluster, Report);
        context.Out.WriteLine($"Starting the agents. Their settings, data and logs are in {cluster.Folder}");
        Task started = cluster.StartAsync(cancellation);
        Task serving = port.ServeAsync(ExecuteWhenReadyAsync, cancellation);
        await started;
        context.Out.WriteLine($"Ready in {Stopwatch.GetElapsedTime(startedAt).TotalSeconds:F1} s.\n");
        context.Out.WriteLine($"{DemoText.FormatAgents(cluster)}\n\n{DemoText.FormatHints(layout, context)}\n");
        IEnumerable<Task> monitors = cluster.Datacenters.Select(datacenter => datacenter.MonitorAsync(Report, cancellation));
        await await Task.WhenAny([serving, PrintAsync(), ReadTerminalAsync(), .. monitors]);

        void Report(string text) => output.Writer.TryWrite($"{ProcessTimeZone.GetHostNow(TimeProvider.System):HH:mm:ss.f}  {text}");

        async Task<DemoReply> ExecuteWhenReadyAsync(string line)
        {
            await started;
            return await control.ExecuteAsync(line, cancellation);
        }

        async Task PrintAsync()
        {
            while (true) context.Out.WriteLine(await output.Reader.ReadAsync(cancellation));
        }

        async Task ReadTerminalAsync()
        {
            if (context.IsOutputTerminal)
            {
                await foreach (string line in PlatformTerminal.ReadLinesAsync())
                {
                    if (line.Trim().Length > 0) output.Writer.TryWrite((await control.ExecuteAsync(line, cancellation)).Text);
                }
            }

            // The demo continues without input.
            await Task.Delay(Timeout.Infinite, cancellation);
        }
    }
}
