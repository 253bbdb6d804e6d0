using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tls;

/// <summary>Says how to fix a certificate or key file that cannot be read.</summary>
public static class FileRemedy
{
    /// <summary>Returns a parenthesized hint with a leading space, to append to the file error.</summary>
    /// <param name="setting">The configuration key or flag that names the file.</param>
    public static string Describe(Exception error, string path, string setting)
    {
        if (error is UnauthorizedAccessException && !Directory.Exists(path))
        {
            string user = ProcessUser.FindName() is { } name ? $"user {name}" : "this user";
            return $" (make it readable by {user}, or correct {setting})";
        }

        // A service's working directory is rarely the directory of its configuration files.
        return Path.IsPathRooted(path) ? $" (correct {setting})" : $" (correct {setting}; the path is relative to the working directory)";
    }
}
