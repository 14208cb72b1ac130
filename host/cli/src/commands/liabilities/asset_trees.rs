//! A list's sum trees, one for each asset, and the inputs of each customer's proof.

use anyhow::{Context as _, anyhow};
use aureole_liabilities::{
    ACCOUNT_BYTES_MAX, Account, Input, Node, Sibling, SumTree, hash, to_hex,
};
use aureole_sdk::ff::PrimeField as _;
use aureole_sdk::{Decimal, Fp};
use aureole_verify::Holding;
use serde_json::{Value, json};

use super::list::{Accounts, Balance, Customer};

/// A list with its trees.
pub(super) struct AssetTrees<'a> {
    pub(super) accounts: &'a Accounts,
    date: Option<&'a str>,
    seed: Fp,
    trees: Vec<SumTree>,
    /// The root of each asset.
    pub(super) roots: Vec<String>,
}

impl<'a> AssetTrees<'a> {
    pub(super) fn new(
        accounts: &'a Accounts,
        date: Option<&'a str>,
        seed: Fp,
    ) -> anyhow::Result<Self> {
        let mut asset_trees = Self {
            accounts,
            date,
            seed,
            trees: Vec::new(),
            roots: Vec::new(),
        };
        let mut leaves = vec![Vec::new(); accounts.assets.len()];
        for customer in &accounts.customers {
            for balance in &customer.balances {
                let account = Account::new(&asset_trees.account(customer, balance))
                    .map_err(|fault| anyhow!("line {}: the account {fault}", customer.line))?;
                let leaf = Node::leaf(
                    account,
                    asset_trees.salt(balance),
                    Fp::from_u128(balance.units),
                );
                leaves[balance.asset].push(leaf);
            }
        }
        for (leaves, asset) in leaves.into_iter().zip(&accounts.assets) {
            let tree = SumTree::new(leaves).context("an asset has too many accounts or units")?;
            // One proof has one depth, so the plugin raises a lower tree with empty siblings.
            let empty = vec![Node::default(); (accounts.depth() - tree.depth()) as usize];
            asset_trees
                .roots
                .push(to_hex(tree.top().top(0, &empty).root(asset.decimals)));
            asset_trees.trees.push(tree);
        }
        Ok(asset_trees)
    }

    /// The plugin's input for one balance.
    pub(super) fn input(&self, customer: &Customer, balance: &Balance) -> anyhow::Result<Value> {
        let siblings = self.trees[balance.asset].siblings(balance.index);
        let siblings = siblings.into_iter().map(|node| {
            let (hash, sum) = (to_hex(node.hash), Decimal(node.amount()?));
            Some(Sibling { hash, sum })
        });
        Ok(serde_json::to_value(Input {
            account: self.account(customer, balance),
            balance: Decimal(balance.units),
            decimals: self.accounts.assets[balance.asset].decimals,
            salt: to_hex(self.salt(balance)),
            index: balance.index,
            siblings: siblings
                .collect::<Option<_>>()
                .context("a sum is too large")?,
        })?)
    }

    /// The texts behind the digests in a customer's proof, if it has digests.
    pub(super) fn attachment(&self, customer: &Customer) -> Option<Value> {
        let holdings = customer
            .balances
            .iter()
            .map(|it| self.holding(customer, it));
        Some(json!({"holdings": holdings.collect::<Option<Vec<_>>>()?}))
    }

    /// The public input `account`.
    fn account(&self, customer: &Customer, balance: &Balance) -> String {
        let holding = self.holding(customer, balance);
        holding.map_or_else(|| customer.name.clone(), |it| it.digest())
    }

    /// `None` for a short name without asset and date, which needs no digest.
    fn holding(&self, customer: &Customer, balance: &Balance) -> Option<Holding> {
        let asset = &self.accounts.assets[balance.asset].name;
        let is_long = customer.name.len() > ACCOUNT_BYTES_MAX;
        (is_long || asset.is_some() || self.date.is_some()).then(|| Holding {
            account: customer.name.clone(),
            asset: asset.clone(),
            date: self.date.map(str::to_owned),
        })
    }

    fn salt(&self, balance: &Balance) -> Fp {
        let place = ((balance.asset as u64) << 32) | u64::from(balance.index);
        hash([self.seed, Fp::from(place)])
    }
}
