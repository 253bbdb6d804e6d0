using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul version</c>: prints the API level in Consul's format, followed by the Consul.Fast version.</summary>
internal sealed class VersionCommand : FlagCommand
{
    private readonly Flag<string> _format;

    public VersionCommand() => _format = Flags.String("format", "Prints text (pretty) or JSON (json).", "pretty");

    public override string Name => "version";

    public override string Synopsis => "Prints this binary's version and API level";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast version [options]

          Prints the Consul version whose API this binary implements, and the
          Consul.Fast version. CONSUL_FAST_API_VERSION selects the Consul version, as it
          does for the agent. The static binary also names its OpenSSL and glibc.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => Task.FromResult(Execute(context));

    private int Execute(CommandContext context)
    {
        string variable = EnvironmentSource.Variable("api-version");
        string name = context.Environment(variable) is { Length: > 0 } specified ? specified : ApiVersion.V110.Name;
        if (ApiVersion.Find(name) is not { } version) return context.Fail(ApiVersion.DescribeInvalid(variable, name));
        (string OpenSsl, string Glibc)? linked = SystemLibraries.GetLinkedVersions();
        switch (_format.Value)
        {
            case "pretty":
                context.Out.WriteLine($"Consul v{version.Release}");
                context.Out.WriteLine($"Consul.Fast v{ConsulVersion.Product}");
                context.Out.WriteLine(
                    "Protocol 2 spoken by default, understands 2 to 3 (agent will automatically use protocol >2 when speaking to "
                    + "compatible agents)");
                if (linked is not null)
                    context.Out.WriteLine($"Statically linked with OpenSSL {linked.Value.OpenSsl} and glibc {linked.Value.Glibc}");
                context.Out.WriteLine();
                return ExitCode.Success;
            case "json":
                string libraries = linked is null ? "" : $"""
                    ,
                       "LinkedOpenSSL": "{linked.Value.OpenSsl}",
                       "LinkedGlibc": "{linked.Value.Glibc}"
                    """;
                context.Out.WriteLine($$"""
                    {
                       "Version": "{{version.Release}}",
                       "Revision": "",
                       "Prerelease": "",
                       "RPC": {
                          "Default": 2,
                          "Min": 2,
                          "Max": 3
                       },
                       "ConsulFastVersion": "{{ConsulVersion.Product}}"{{libraries}}
                    }
                    """);
                return ExitCode.Success;
            default:
                return context.Fail($"Unknown format: {_format.Value}");
        }
    }
}
