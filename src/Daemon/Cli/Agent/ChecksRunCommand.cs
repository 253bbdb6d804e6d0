using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul-fast checks run</c></summary>
internal sealed class ChecksRunCommand : ChecksCommand
{
    public override string Name => "checks run";

    public override string Synopsis => "Runs one of an agent's checks now";

    protected override string Usage => """
        Usage: consul-fast checks run [options] CHECK_ID

          Runs a check that has an interval, and prints the result, which counts like that
          of any other run. Exits with 2 unless the result is passing. Requires
          service:write on the check's service, or node:write for a node check.
        """;

    protected override string? Validate(string[] arguments) =>
        arguments is [] or [""] ? "Missing CHECK_ID argument" : TooMany(arguments, 1);

    protected override async Task<int> ExecuteAsync(ConsulClient client, string[] arguments, CommandContext context)
    {
        Reply reply = await client.PutAsync("/v1/agent/check/run/" + QueryText.EscapePath(arguments[0]), new QueryText());
        if (!Print(reply, Describe, context)) return ExitCode.Error;
        reply.TryRead(static check => check.Field("LastRun").Text("Status"), out string? result, out _);
        return result == CheckStatus.Passing ? ExitCode.Success : ExitCode.Findings;
    }

    private static string Describe(JsonElement check)
    {
        IEnumerable<string> output = check.Field("LastRun").Text("Output").Split('\n').Select(TerminalText.Escape);
        return $"{FormatTable([check])}\n\n{string.Join('\n', output)}".TrimEnd();
    }
}
