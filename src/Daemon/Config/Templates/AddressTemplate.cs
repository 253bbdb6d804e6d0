using System.Net.NetworkInformation;

namespace Consul.Fast.Daemon.Config.Templates;

/// <summary>
/// Evaluates address templates such as <c>{{ GetPrivateIP }}</c> against the host's network interfaces. A string without braces is returned
/// unchanged.
/// </summary>
internal sealed class AddressTemplate(INetworkInterfaces interfaces)
{
    /// <summary>The longest result or intermediate string, in characters.</summary>
    public const int MaxLength = 64 * 1024;

    /// <exception cref="TemplateException">The template is invalid or cannot be evaluated against the interfaces.</exception>
    public string Evaluate(string text)
    {
        if (!text.Contains("{{", StringComparison.Ordinal)) return text;
        IReadOnlyList<TemplateNode> nodes = TemplateParser.Parse(text);
        IReadOnlyList<InterfaceAddress> all;
        try
        {
            all = interfaces.List();
        }
        catch (NetworkInformationException e)
        {
            throw new TemplateException($"unable to query interfaces: {e.Message}");
        }

        return new TemplateEvaluator(all, MaxLength).Run(nodes, all);
    }
}
