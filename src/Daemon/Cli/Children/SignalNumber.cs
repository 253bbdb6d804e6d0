namespace Consul.Fast.Daemon.Cli.Children;

/// <summary>Linux signal numbers.</summary>
internal static class SignalNumber
{
    public const int Hangup = 1;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int Terminate = 15;
    public const int Continue = 18;
    public const int TerminalStop = 20;
    public const int TerminalInput = 21;
    public const int TerminalOutput = 22;
}
