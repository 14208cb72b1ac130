//! `aureole migrate`: inspects or updates the archive's schema without starting a node.

use std::fmt;

use aureole_store::{ArchiveError, ArchivePlace, SchemaStep};

use aureole_config::{Config, ConfigError};

/// An archive and the state of its migrations.
#[derive(Debug)]
pub struct Schema {
    place: ArchivePlace,
    steps: Vec<SchemaStep>,
}

/// One migration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// Its number.
    pub version: i64,
    /// Its name.
    pub name: String,
    /// Whether it has been applied.
    pub applied: bool,
}

/// Why the schema could not be read or updated.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SchemaError {
    /// The archive's configuration cannot be used.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The archive failed or refused.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
}

// === impl Schema ===

impl Schema {
    /// Reads the migration state of the configured archive, without changing it.
    ///
    /// # Errors
    /// [`SchemaError`]: the archive does not answer, or its configuration is wrong.
    pub async fn look(config: &Config) -> Result<Self, SchemaError> {
        let place = config.archive_place()?;
        let steps = aureole_store::schema_steps(&place).await?;
        Ok(Self { place, steps })
    }

    /// Every step, in order.
    pub fn steps(&self) -> impl Iterator<Item = Step> {
        self.steps.iter().map(|step| Step {
            version: step.version,
            name: step.name.clone(),
            applied: step.applied,
        })
    }

    /// Applies the pending migrations. Nodes that start meanwhile wait.
    ///
    /// # Errors
    /// [`SchemaError::Archive`].
    pub async fn migrate(self) -> Result<Self, SchemaError> {
        aureole_store::migrate(&self.place).await?;
        let steps = aureole_store::schema_steps(&self.place).await?;
        let place = self.place;
        Ok(Self { place, steps })
    }
}

impl fmt::Display for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.place.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    //! The reported steps before and after a migration, and the errors.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    fn config(text: &str) -> Config {
        toml::from_str(text).unwrap()
    }

    #[tokio::test]
    async fn the_steps_are_listed_before_and_after_a_migration() {
        let folder = tempfile::tempdir().unwrap();
        let config = config(&format!("data_dir = {:?}\n", folder.path()));
        let schema = Schema::look(&config).await.unwrap();
        assert!(schema.to_string().ends_with("archive.sqlite"));
        assert!(schema.steps().all(|step| !step.applied));
        let schema = schema.migrate().await.unwrap();
        assert!(schema.steps().all(|step| step.applied));
        assert!(schema.steps().any(|step| step.name == "tasks"));
    }

    #[tokio::test]
    async fn a_silent_database_and_a_missing_password_are_told_apart() {
        let away = config("[archive]\nurl = \"postgres://u@127.0.0.1:1/d\"\n");
        let error = Schema::look(&away).await.unwrap_err();
        assert!(matches!(error, SchemaError::Archive(_)), "{error}");
        let unread = "[archive]\nurl = \"postgres://u@h/d\"\npassword_file = \"/nowhere/p\"\n";
        let error = Schema::look(&config(unread)).await.unwrap_err();
        assert!(matches!(error, SchemaError::Config(_)), "{error}");
    }
}
