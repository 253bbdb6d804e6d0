using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention check</c>: checks whether a connection is allowed, and reports the result in the exit code.</summary>
internal sealed class IntentionCheckCommand() : IntentionCommand("check")
{
    /// <summary>The exit code for an error, distinct from both allowed and denied.</summary>
    private const int ErrorExitCode = 2;

    public override string Synopsis => "Reports whether one service may call another";

    protected override string Usage => """
        Usage: consul-fast intention check [options] SRC DST

          Evaluates the intentions and the default policy for a call from SRC to DST,
          without connecting to either. Prints "Allowed" and exits with 0, or prints
          "Denied" and exits with 1. After an error, the exit code is 2.

              $ consul-fast intention check shop orders
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length != 2) return Fail(context, "Error: command requires exactly two arguments: src and dst");
        using ConsulClient? client = Connect(context);
        if (client is null) return ErrorExitCode;
        Reply reply = await client.GetAsync($"{Path}/check", Between(arguments[0], arguments[1]).Add("source-type", "consul"));
        if (!reply.TryRead(static root => root.Flag("Allowed") ? "Allowed" : "Denied", out string? response, out string error))
            return Fail(context, $"Error checking the connection: {error}");
        context.Out.WriteLine(response);
        return response == "Allowed" ? ExitCode.Success : ExitCode.Error;
    }

    private static int Fail(CommandContext context, string message)
    {
        context.Error.WriteLine(message);
        return ErrorExitCode;
    }
}
