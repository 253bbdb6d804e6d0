namespace Consul.Fast.Daemon.Cli;

/// <summary>Progress messages of a command, for verbose output.</summary>
internal sealed class Progress(TextWriter output, bool isWanted)
{
    public void Report(string message)
    {
        if (isWanted) output.WriteLine(message);
    }
}
