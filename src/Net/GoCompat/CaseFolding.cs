using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Simple Unicode case mapping of code points.</summary>
internal static class CaseFolding
{
    /// <summary>Returns the same code point for all case variants of a letter.</summary>
    public static int Fold(int rune) => Rune.ToLowerInvariant(Rune.ToUpperInvariant(new Rune(rune))).Value;

    public static int ToUpper(int rune) => Rune.ToUpperInvariant(new Rune(rune)).Value;
}
