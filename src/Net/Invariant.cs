using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;

namespace Consul.Fast.Net;

/// <summary>
/// Assertions that are active in release builds, for rules whose violation would corrupt state or the wire. A violation aborts the
/// process instead of throwing, so that no exception handler or supervisor can continue with the broken state. Never check input from a
/// peer, a user or the disk this way: reject such input with an error.
/// </summary>
public static class Invariant
{
    /// <summary>Unless the condition holds, writes the message and a stack trace to standard error and aborts the process.</summary>
    /// <param name="message">Describes the violation. It is formatted only on failure, so a check that holds does not allocate.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check([DoesNotReturnIf(false)] bool holds, [InterpolatedStringHandlerArgument(nameof(holds))] Violation message)
    {
        if (!holds) Abort(message);
    }

    [DoesNotReturn]
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Abort(Violation message) => Environment.FailFast($"invariant violated: {message.Text}");

    /// <summary>Builds the message of a failed check. Accepts only numbers, so that a message cannot leak stored data.</summary>
    [InterpolatedStringHandler]
    public readonly struct Violation
    {
        public Violation(int literalLength, int formattedCount, bool holds, out bool isNeeded)
        {
            isNeeded = !holds;
            Text = holds ? null : new StringBuilder(literalLength + formattedCount);
        }

        internal StringBuilder? Text { get; }

        public void AppendLiteral(string value) => Text?.Append(value);

        public void AppendFormatted(ulong value) => Text?.Append(value);
    }
}
