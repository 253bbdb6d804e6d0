namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul connect envoy</c>: always fails, with a message that points to the built-in proxy.</summary>
internal sealed class ConnectEnvoyCommand : ICommand
{
    public string Name => "connect envoy";

    public string Synopsis => "Runs or Configures Envoy as a Connect proxy (not available yet)";

    public string Help => """
        Usage: consul-fast connect envoy [options]

          Agents do not support Envoy's xDS API yet, so this command does nothing.
          "consul-fast connect proxy" runs the built-in proxy.
        """;

    public Task<int> RunAsync(string[] args, CommandContext context) => Task.FromResult(context.Fail(
        "Envoy cannot be used yet: this agent does not speak its protocol (xDS). Use \"consul-fast connect proxy\", the built-in proxy."));
}
