using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>example</c>: prints the files of the <c>examples</c> folder that the guides use.</summary>
internal sealed class ExampleCommand : FlagCommand
{
    private static readonly EmbeddedFiles s_files = new("examples/");

    public override string Name => "example";

    public override string Synopsis => "Prints a ready-made ACL policy or monitoring file";

    protected override string Usage => """
        Usage: consul-fast example [NAME]

          Prints an ACL policy, a Prometheus configuration, alert rules or a Grafana
          dashboard. Without a name, it lists the files. It needs no agent.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => Task.FromResult(Execute(arguments, context));

    private static int Execute(string[] arguments, CommandContext context)
    {
        switch (arguments)
        {
            case []:
                foreach (string name in s_files.Names) context.Out.WriteLine(name);
                return ExitCode.Success;
            case [var name] when s_files.Names.Contains(name):
                context.RawOut.Write(s_files.Read(name));
                return ExitCode.Success;
            case [var name]:
                return context.Fail($"There is no example {ShellText.Quote(name)}. Use one of:\n{string.Join('\n', s_files.Names)}");
            default:
                return context.Fail($"Too many arguments (expected 0 or 1, got {arguments.Length})");
        }
    }
}
