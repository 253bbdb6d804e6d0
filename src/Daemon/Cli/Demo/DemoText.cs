using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>The list of a demo's agents, and the commands to try.</summary>
internal static class DemoText
{
    /// <summary>The variables that would direct the user's commands to another cluster, or make them fail.</summary>
    private static readonly string[] s_clientVariables =
        ["CONSUL_HTTP_ADDR", "CONSUL_HTTP_SSL", ClientFlags.ServersVariable, "CONSUL_GRPC_ADDR", "CONSUL_NAMESPACE", "CONSUL_PARTITION"];

    public static string FormatAgents(DemoCluster cluster) => TextTable.Columns(
    [
        ["Agent", "State", "HTTP", "DNS", "PID"],
        .. cluster.Datacenters.SelectMany(static datacenter => datacenter.Agents.Select(agent => new[]
        {
            agent.Name, agent == datacenter.Leader && agent.IsRunning ? "leader" : agent.State, agent.Node.HttpAddress,
            $"{agent.Node.Ports.Dns}", $"{agent.ProcessId}",
        })),
    ]);

    public static string FormatHints(DemoLayout layout, CommandContext context)
    {
        DemoNode first = layout.Nodes[0];
        string program = FormatProgram(context);
        string datacenter = layout.Datacenters[^1];
        string flag = layout.BasePort is { } port ? $" -base-port={port}" : "";
        string[] variables = [.. s_clientVariables.Where(name => context.Environment(name) is { Length: > 0 })];
        List<string> lines = [$"The web UI is at http://{first.HttpAddress}/ui/. In another terminal, try:", ""];
        if (variables.Length > 0) lines.Add($"  unset {string.Join(' ', variables)}");
        if (layout.BasePort is not null) lines.Add($"  export CONSUL_HTTP_ADDR={first.HttpAddress}");
        lines.AddRange(
            $"  {program} members",
            $"  {program} catalog nodes -datacenter={datacenter}",
            $"  dig @127.0.0.1 -p {first.Ports.Dns} +short cache.service.{datacenter}.consul",
            $"  {program} services health -datacenter=global api",
            $"  {program} bench -work=put -rate=100 -duration=20s &",
            $"  {program} demo kill{flag} leader",
            $"  {program} demo start{flag}",
            "");
        if (variables.Length > 0) lines.Add("Warning: unless you unset those variables, your commands may reach another cluster.");
        if (context.IsOutputTerminal) lines.Add($"Here, you can type {DemoControl.Instructions}. Try \"kill leader\".");
        lines.Add("Ctrl-C ends the demo and removes its data.");
        return string.Join('\n', lines);
    }

    /// <summary>Returns the binary's name if it is installed, and otherwise its path, as under <c>dotnet run</c>.</summary>
    private static string FormatProgram(CommandContext context)
    {
        string[] folders = (context.Environment("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return folders.Any(folder => File.Exists(Path.Combine(folder, context.Program)))
            ? context.Program : string.Join(' ', DemoLauncher.GetProgram().Select(ShellText.Quote));
    }
}
