namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Something that is wrong, or will be.</summary>
/// <param name="Area">What was looked at: <c>quorum</c>, <c>disk</c>.</param>
/// <param name="IsCritical">It harms now; else it will, or may.</param>
/// <param name="Remedy">A command that fixes it, or empty. Names in it are quoted by <see cref="Text.ShellText"/>.</param>
internal sealed record Finding(string Area, bool IsCritical, string Message, string Remedy)
{
    public string Severity => IsCritical ? "critical" : "warning";
}
