namespace Consul.Fast.Architecture.Tests;

/// <summary>Assertions over lists of rule violations.</summary>
internal static class Offences
{
    public static void None(IEnumerable<string> found)
    {
        string[] all = [.. found];
        Assert.True(all.Length == 0, string.Join('\n', all));
    }

    /// <summary>
    /// Asserts that every violation is on the exception list and that every exception is still needed, so the list can only shrink.
    /// </summary>
    public static void OnlyKnown(IEnumerable<(string Key, string What)> found, IReadOnlySet<string> exceptions)
    {
        (string Key, string What)[] all = [.. found];
        None(all.Where(offence => !exceptions.Contains(offence.Key)).Select(offence => offence.What)
            .Concat(exceptions.Except(all.Select(offence => offence.Key)).Select(key => $"{key}: no longer an offence, remove the exception")));
    }
}
