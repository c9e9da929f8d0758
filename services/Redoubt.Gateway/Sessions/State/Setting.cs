namespace Redoubt.Gateway.Sessions.State;

/// <summary>A parameter that does not have its built-in value, or a placeholder such as <c>app.tenant</c>.</summary>
/// <param name="Value">Without a unit.</param>
/// <param name="BuiltIn">For <see cref="SettingOrigin.Login"/>, the built-in value; null for a placeholder.</param>
internal readonly record struct Setting(SettingOrigin Origin, string Value, string? BuiltIn = null);
