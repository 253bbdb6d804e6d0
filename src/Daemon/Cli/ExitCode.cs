namespace Consul.Fast.Daemon.Cli;

/// <summary>Exit codes that scripts rely on.</summary>
internal static class ExitCode
{
    public const int Success = 0;
    public const int Error = 1;
    /// <summary><c>members</c> found no matching member.</summary>
    public const int NoMatch = 2;
    /// <summary>The command ran successfully and found a problem.</summary>
    public const int Findings = 2;
    public const int UnknownCommand = 127;
}
