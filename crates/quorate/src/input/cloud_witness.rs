//! Parses the URL of a cloud witness, and reads its credentials from the environment variables that the providers' own
//! tools use.

use client::{CloudPlace, CloudSecret};

/// Reason why the URL or the credentials cannot be used.
#[derive(thiserror::Error, PartialEq, Eq, Debug)]
pub(crate) enum CloudWitnessError {
    #[error("{0} is neither s3://BUCKET nor az://ACCOUNT/CONTAINER")]
    InvalidUrl(String),
    #[error("{0} is not set in the environment")]
    MissingVariable(&'static str),
    #[error(
        "Temporary credentials (AWS_SESSION_TOKEN) expire with their session; the witness needs its own access key"
    )]
    TemporaryCredentials,
}

/// Parses `s3://BUCKET`, `az://ACCOUNT/CONTAINER` or the URL of an Azure container. `variable` looks up an environment
/// variable.
pub(crate) fn parse_cloud_witness(
    url: &str,
    endpoint: Option<&str>,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<(CloudPlace, CloudSecret), CloudWitnessError> {
    let (scheme, rest) = url.split_once("://").ok_or_else(|| invalid_url(url))?;
    let rest = rest.trim_end_matches('/');
    let endpoint = endpoint.map(str::to_owned);
    let non_empty = |name: &str| variable(name).filter(|value| !value.is_empty());
    let required = |name: &'static str| non_empty(name).ok_or(CloudWitnessError::MissingVariable(name));
    match scheme.to_ascii_lowercase().as_str() {
        "s3" if !rest.is_empty() && !rest.contains('/') => {
            if non_empty("AWS_SESSION_TOKEN").is_some() {
                return Err(CloudWitnessError::TemporaryCredentials);
            }
            let endpoint = endpoint.or_else(|| non_empty("AWS_ENDPOINT_URL")).unwrap_or_default();
            let region = non_empty("AWS_REGION").or_else(|| non_empty("AWS_DEFAULT_REGION")).unwrap_or_default();
            let (provider, account) = ("S3".into(), required("AWS_ACCESS_KEY_ID")?);
            let location = CloudPlace { provider, account, name: rest.into(), endpoint, region };
            Ok((location, CloudSecret::Key(required("AWS_SECRET_ACCESS_KEY")?)))
        }
        "az" | "azure" | "https" => {
            let (account, name) = rest.split_once('/').ok_or_else(|| invalid_url(url))?;
            let (account, domain) = match account.split_once(".blob.") {
                Some((account, domain)) => (account, domain),
                None if scheme.eq_ignore_ascii_case("https") => return Err(invalid_url(url)),
                None => (account, ""),
            };
            if account.is_empty() || name.is_empty() || name.contains('/') {
                return Err(invalid_url(url));
            }
            let token = non_empty("AZURE_STORAGE_SAS_TOKEN").map(|token| token.trim_start_matches('?').to_owned());
            let secret = match token {
                Some(token) => CloudSecret::Token(token),
                None => CloudSecret::Key(required("AZURE_STORAGE_KEY")?),
            };
            let endpoint = endpoint.unwrap_or_else(|| domain.to_owned());
            let (provider, region) = (String::new(), String::new());
            Ok((CloudPlace { provider, account: account.into(), name: name.into(), endpoint, region }, secret))
        }
        _ => Err(invalid_url(url)),
    }
}

fn invalid_url(url: &str) -> CloudWitnessError {
    CloudWitnessError::InvalidUrl(url.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(url: &str, endpoint: Option<&str>, set: &[(&str, &str)]) -> Result<(String, bool), CloudWitnessError> {
        let variable = |name: &str| set.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned());
        parse_cloud_witness(url, endpoint, variable).map(|(location, secret)| {
            let CloudPlace { provider, account, name, endpoint, region } = location;
            let text = [provider, account, name, endpoint, region].join("|");
            (text, matches!(secret, CloudSecret::Token(_)))
        })
    }

    #[test]
    fn parses_s3_and_azure_urls() {
        let aws = [("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "secret"), ("AWS_REGION", "eu-central-1")];
        assert_eq!(read("s3://votes", None, &aws), Ok(("S3|id|votes||eu-central-1".into(), false)));
        let own = Some("http://minio:9000");
        assert_eq!(read("S3://votes/", own, &aws), Ok(("S3|id|votes|http://minio:9000|eu-central-1".into(), false)));
        let azure = [("AZURE_STORAGE_KEY", "a2V5")];
        for url in ["az://acme/votes", "https://acme.blob.core.windows.net/votes"] {
            let domain = if url.starts_with("https") { "core.windows.net" } else { "" };
            assert_eq!(read(url, None, &azure), Ok((format!("|acme|votes|{domain}|"), false)));
        }
        assert_eq!(read("az://acme/votes", None, &[("AZURE_STORAGE_SAS_TOKEN", "?sv=1")]).map(|it| it.1), Ok(true));
    }

    #[test]
    fn errors_name_what_is_missing() {
        assert!(read("s3://votes", None, &[]).is_err_and(|why| why.to_string().contains("AWS_ACCESS_KEY_ID")));
        assert!(read("az://acme/votes", None, &[]).is_err_and(|why| why.to_string().contains("AZURE_STORAGE_KEY")));
        let temporary = [("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "s"), ("AWS_SESSION_TOKEN", "t")];
        assert!(read("s3://votes", None, &temporary).is_err_and(|why| why.to_string().contains("session")));
        for invalid in
            ["votes", "s3://", "s3://a/b", "az://acme", "https://example.org/votes", "gs://votes", "az:///votes"]
        {
            assert!(read(invalid, None, &[]).is_err_and(|why| why.to_string().contains("neither")), "{invalid}");
        }
    }
}
