using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention match</c></summary>
internal sealed class IntentionMatchCommand : IntentionCommand
{
    private readonly Flag<bool> _source;
    private readonly Flag<bool> _destination;

    public IntentionMatchCommand()
        : base("match")
    {
        _source = Flags.Bool("source", "Lists the intentions for calls from the service.");
        _destination = Flags.Bool("destination", "Lists the intentions for calls to the service, which is the default.");
    }

    public override string Synopsis => "Lists the intentions that apply to a service";

    protected override string Usage => """
        Usage: consul-fast intention match [options] SRC|DST

          Lists the intentions for calls to a service, or from it, including those with
          a wildcard. An earlier line takes precedence over a later one.

              $ consul-fast intention match orders
              $ consul-fast intention match -source shop
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments is not [var name]) return context.Fail("Error: command requires exactly one argument: src or dst");
        if (_source.Value && _destination.Value) return context.Fail("Error: only one of -source or -destination may be specified");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        QueryText query = new QueryText().Add("by", _source.Value ? "source" : "destination").Add("name", name);
        Reply reply = await client.GetAsync($"{Path}/match", query);
        if (!reply.TryRead(root => root.Items(name).Select(Describe).ToArray(), out string[]? lines, out string error))
            return context.Fail($"Error matching the connection: {error}");
        foreach (string line in lines) context.Out.WriteLine(line);
        return ExitCode.Success;
    }
}
