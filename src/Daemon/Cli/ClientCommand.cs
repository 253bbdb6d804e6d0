using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Base class for commands that use an agent's HTTP API.</summary>
internal abstract class ClientCommand : FlagCommand
{
    protected ClientCommand(ClientFlagSets sets) => Shared = new ClientFlags(Flags, sets);

    protected ClientFlags Shared { get; }

    /// <summary>The prefix of error messages about the address, token or certificates.</summary>
    protected virtual string ConnectPrefix => "Error connecting to Consul agent: ";

    protected override bool UsesSystemCas(CommandContext context) => !Shared.HasCa(context);

    /// <summary>Creates a client from the flags and environment. Prints the error and returns null if they are invalid.</summary>
    protected ConsulClient? Connect(CommandContext context)
    {
        if (!ConsulClient.TryCreate(Shared.Resolve(context), out ConsulClient? client, out string error))
        {
            context.Error.WriteLine(ConnectPrefix + error);
            return null;
        }

        client!.Warned = warning => context.Error.WriteLine($"Warning: {warning}");
        string fallback = client.Token.Length > 0 ? "-token or CONSUL_HTTP_TOKEN" : "the agent's default token, or the anonymous token";
        if (client.HasEmptyTokenFile) client.Warned($"the token file {client.Settings.TokenFile} is empty; using {fallback}");
        return client;
    }

    /// <summary>Returns the value of a flag, or of its environment variable if the flag is empty.</summary>
    protected static string GetFlagOrVariable(Flag<string> flag, string variable, CommandContext context) =>
        flag.Value.Length > 0 ? flag.Value : context.Environment(variable) ?? "";

    /// <summary>Returns an error message if there are more than <paramref name="expected"/> positional arguments, otherwise null.</summary>
    protected static string? TooMany(string[] arguments, int expected) =>
        arguments.Length > expected ? $"Too many arguments (expected {expected}, got {arguments.Length})" : null;
}
