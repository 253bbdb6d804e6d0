using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary>Base class for the <c>consul operator</c> subcommands.</summary>
internal abstract class OperatorCommand() : ClientCommand(ClientFlagSets.Server)
{
    protected override string ConnectPrefix => "Error initializing client: ";

    protected override string FlagErrorPrefix => "Failed to parse args: ";
}
