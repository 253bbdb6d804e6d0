using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Executes the instructions that a running demo receives from its terminal or its control port. Thread safe.</summary>
internal sealed class DemoControl(DemoCluster cluster, Action<string> report)
{
    public const string Instructions = "status, kill NAME, stop NAME or start NAME";

    private static readonly TimeSpan s_electionTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    public async Task<DemoReply> ExecuteAsync(string line, CancellationToken cancellation)
    {
        try
        {
            return new DemoReply(true, await ExecuteAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries), cancellation));
        }
        catch (CommandException ex)
        {
            return new DemoReply(false, $"Error: {ex.Message}");
        }
    }

    private async Task<string> ExecuteAsync(string[] words, CancellationToken cancellation)
    {
        switch (words)
        {
            case ["status"]:
                await Task.WhenAll(cluster.Datacenters.Select(datacenter => datacenter.FindLeaderAsync(cancellation)));
                return DemoText.FormatAgents(cluster);
            case ["kill", var name]:
                DemoAgent killed = await ResolveAsync(name, cancellation);
                await killed.KillAsync();
                return $"Killed {killed.Name}";
            case ["stop", var name]:
                DemoAgent stopped = await ResolveAsync(name, cancellation);
                await stopped.StopAsync(cancellation);
                return $"Stopped {stopped.Name}";
            case ["start", var name] when FindDatacenterOfLeader(name) is not null:
                throw new CommandException("a stopped server is no longer the leader; use its name, or no name to start all agents");
            case ["start", var name]:
                return await StartAsync(FindAgent(name), cancellation);
            case ["start"]:
                string[] results = await Task.WhenAll(
                    cluster.Agents.Where(static agent => !agent.IsRunning).Select(agent => StartAsync(agent, cancellation)));
                return results.Length == 0 ? "All agents are running" : string.Join('\n', results);
            default:
                throw new CommandException($"expected {Instructions}. Ctrl-C ends the demo.");
        }
    }

    private async Task<string> StartAsync(DemoAgent agent, CancellationToken cancellation)
    {
        agent.Launch();
        report($"{agent.Name} is starting");
        await new DemoWait([agent], cancellation).RetryAsync(async token =>
            await agent.QueryAsync("/v1/agent/members", null, ClusterMember.ReadAll, token) is null
                ? $"{agent.Name} does not respond" : null);
        return $"Started {agent.Name}";
    }

    /// <summary>Returns the agent with this name, or the leader that it stands for. Waits for an election in progress.</summary>
    private async Task<DemoAgent> ResolveAsync(string name, CancellationToken cancellation)
    {
        if (FindDatacenterOfLeader(name) is not { } datacenter) return FindAgent(name);
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            if (await datacenter.FindLeaderAsync(cancellation) is { } leader) return leader;
            int running = datacenter.Servers.Count(static server => server.IsRunning);
            if (running == 0 || Stopwatch.GetElapsedTime(start) > s_electionTimeout)
                throw new CommandException($"{datacenter.Name} has no leader: {running} of {datacenter.Servers.Length} servers run");
            await Task.Delay(s_pollInterval, cancellation);
        }
    }

    private DemoDatacenter? FindDatacenterOfLeader(string name) =>
        name == "leader" ? cluster.Datacenters[0] : cluster.Datacenters.FirstOrDefault(datacenter => name == $"{datacenter.Name}-leader");

    private DemoAgent FindAgent(string name) => cluster.Agents.FirstOrDefault(agent => agent.Name == name) ?? throw new CommandException(
        $"the demo has no agent \"{name}\"; it has {string.Join(", ", cluster.Agents.Select(static agent => agent.Name))}");
}

internal sealed record DemoReply(bool IsSuccess, string Text);
