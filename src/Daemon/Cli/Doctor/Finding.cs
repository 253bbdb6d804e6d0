namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>A current or impending problem.</summary>
/// <param name="Area">The area that was checked, e.g. <c>quorum</c> or <c>disks</c>.</param>
/// <param name="IsCritical">True if the problem already has an impact; false if it may have one later.</param>
/// <param name="Remedy">
/// A command that fixes the problem, or empty. Names in the command are quoted by <see cref="Text.ShellText"/>.
/// </param>
internal sealed record Finding(string Area, bool IsCritical, string Message, string Remedy)
{
    public string Severity => IsCritical ? "critical" : "warning";
}
