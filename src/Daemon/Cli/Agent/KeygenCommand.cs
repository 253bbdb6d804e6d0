using System.Security.Cryptography;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul keygen</c>: generates a gossip encryption key.</summary>
internal sealed class KeygenCommand : FlagCommand
{
    private const int KeyBytes = 32;

    public override string Name => "keygen";

    public override string Synopsis => "Prints a random key for gossip encryption";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast keygen

          Prints 32 random bytes in Base64, for the "encrypt" setting or for "keyring
          -install". It needs no agent.
        """;

    protected override bool UsesCryptography => true;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        context.Out.WriteLine(Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes)));
        return Task.FromResult(ExitCode.Success);
    }
}
