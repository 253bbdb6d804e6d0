namespace Consul.Fast.Daemon.Pools;

/// <summary>Parses the version in a member's <c>build</c> tag: the first three dot-separated numbers.</summary>
internal static class BuildVersion
{
    private const int Parts = 3;

    /// <summary>The first Consul version whose servers cannot share a Raft cluster with Consul.Fast.</summary>
    public static readonly Version FirstWithNewerLog = new(1, 11, 0);

    /// <summary>Finds the version in a build tag. Returns false if there is none.</summary>
    public static bool TryFind(string build, out string version)
    {
        for (int start = 0; start < build.Length; start++)
        {
            int length = Length(build.AsSpan(start));
            if (length == 0) continue;
            version = build.Substring(start, length);
            return true;
        }

        version = "";
        return false;
    }

    /// <summary>Returns whether a version from <c>TryFind</c> is at least the given version.</summary>
    public static bool IsAtLeast(string version, Version other) => Version.TryParse(version, out Version? parsed) && parsed >= other;

    /// <summary>Returns the length of the version at the start of the text, or 0 if there is none.</summary>
    private static int Length(ReadOnlySpan<char> text)
    {
        int at = 0;
        for (int part = 1; ; part++)
        {
            int digits = at;
            while (at < text.Length && char.IsAsciiDigit(text[at])) at++;
            if (at == digits) return 0;
            if (part == Parts) return at;
            if (at == text.Length || text[at] != '.') return 0;
            at++;
        }
    }
}
