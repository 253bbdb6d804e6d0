using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace Consul.Fast.Storage.Generator.Model;

/// <summary>A declaration error. Unlike the compiler's diagnostic type, it has value equality.</summary>
internal sealed record Finding(
    DiagnosticDescriptor Rule, string File, TextSpan Span, LinePositionSpan Lines, EquatableList<string> Arguments)
{
    public static Finding Create(DiagnosticDescriptor rule, ISymbol symbol, params string[] arguments)
    {
        Location? location = symbol.Locations.FirstOrDefault(static context => context.IsInSource);
        FileLinePositionSpan? lines = location?.GetLineSpan();
        return new Finding(
            rule, lines?.Path ?? "", location?.SourceSpan ?? default, lines?.Span ?? default, new EquatableList<string>(arguments));
    }

    public Diagnostic ToDiagnostic() =>
        Diagnostic.Create(Rule, File.Length == 0 ? Location.None : Location.Create(File, Span, Lines), [.. Arguments]);
}
