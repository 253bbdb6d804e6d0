using System.Text;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// Escapes control characters in all text that a command prints. Newlines and tabs pass through, so code that prints a name on a line
/// calls <see cref="TerminalText.Escape(string)"/> first. JSON is unchanged unless it goes to a terminal.
/// </summary>
/// <param name="target">Owned by the caller.</param>
internal sealed class TerminalWriter(TextWriter target, bool isTerminal) : TextWriter
{
    public override Encoding Encoding => target.Encoding;

    [System.Diagnostics.CodeAnalysis.AllowNull]
    public override string NewLine
    {
        get => target.NewLine;
        set => target.NewLine = value;
    }

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => target.Write(Escape(value));

    public override void WriteLine() => target.WriteLine();

    public override void WriteLine(string? value) => target.WriteLine(Escape(value));

    public override void Flush() => target.Flush();

    private string Escape(string? value) => TerminalText.EscapeLines(value ?? "", c0Only: !isTerminal);
}
