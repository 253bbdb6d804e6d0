namespace Consul.Fast.Net.Platform;

/// <summary>The user who runs this process. In a container, the user database may lack that user, or may not exist.</summary>
public static class ProcessUser
{
    private const string HomeVariable = "HOME";
    private const string Root = "/";

    /// <summary>Returns the user's name, or null if it is unknown.</summary>
    public static string? FindName()
    {
        try
        {
            return Environment.UserName is { Length: > 0 } name ? name : null;
        }
        catch (IOException)
        {
            // There is no readable user database.
            return null;
        }
    }

    /// <summary>
    /// Sets <c>HOME</c> to the root directory if the user has no home, as container runtimes do. Without a home, .NET cannot locate the
    /// user's certificate stores, and fails every TLS handshake.
    /// </summary>
    public static void EnsureHome()
    {
        if (!OperatingSystem.IsLinux() || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(HomeVariable))) return;
        if (Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) is "" or Root)
            Environment.SetEnvironmentVariable(HomeVariable, Root);
    }
}
