using System.Text;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The result of one in-process CLI invocation.</summary>
internal sealed record CliRun(int Exit, string Out, string Error)
{
    /// <summary>The end of the error when the agent's address cannot be dialed.</summary>
    public const string AddressHint = " (check that the agent is running, or set its address with -http-addr or CONSUL_HTTP_ADDR)";

    public static Task<CliRun> Create(params string[] args) => Create(args, []);

    /// <param name="commands">The available commands, or null for all of the binary's commands.</param>
    public static async Task<CliRun> Create(
        string[] args, Dictionary<string, string> environment, byte[]? input = null, IReadOnlyList<ICommand>? commands = null,
        bool isTerminal = false, CancellationToken cancellation = default)
    {
        using var output = new MemoryStream();
        using var writer = new StreamWriter(output, new UTF8Encoding(false)) { AutoFlush = true, NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        using var standardInput = new MemoryStream(input ?? []);
        var context = new CommandContext
        {
            Out = writer,
            RawOut = output,
            IsOutputTerminal = isTerminal,
            Error = error,
            In = standardInput,
            Environment = environment.GetValueOrDefault,
            VariableNames = () => environment.Keys,
            Cancellation = cancellation,
        };
        int exit = await new CommandDispatcher(commands ?? CommandList.For(args)).RunAsync(args, context);
        return new CliRun(exit, Encoding.Latin1.GetString(output.ToArray()), error.ToString());
    }
}
