namespace Consul.Fast.Tests;

/// <summary>The repository in which the tests were built.</summary>
internal static class Checkout
{
    public static string Root()
    {
        string? folder = AppContext.BaseDirectory;
        while (folder is not null && !File.Exists(Path.Combine(folder, "Consul.Fast.sln"))) folder = Path.GetDirectoryName(folder);
        return folder ?? throw new InvalidOperationException("Consul.Fast.sln was not found above the tests.");
    }
}
